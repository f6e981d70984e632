import { printableData } from "../../tools/printable.ts";
import type { Painter } from "./painter.ts";

const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes data as UTF-8 for display. Null data is shown as `null`, as in Apache's shell. */
export function dataText(data: Uint8Array | null): string {
  return data === null ? "null" : lenient.decode(data);
}

/** Like {@link dataText}, but on a terminal it escapes the control characters other than tabs and line breaks. */
export function terminalSafeText(data: Uint8Array | null, { isTerminal }: Painter): string {
  return isTerminal ? dataText(data).split(/\r?\n/).map(printableData).join("\n") : dataText(data);
}
