import { printableData } from "../../tools/printable.ts";
import type { Painter } from "./painter.ts";

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes data as UTF-8 for display. Null data is shown as `null`, as in Apache's shell. */
export function dataText(data: Uint8Array | null): string {
  return data === null ? "null" : lenient.decode(data);
}

/** Like {@link dataText}, but on a terminal it escapes the control characters other than tabs and line breaks. */
export function terminalSafeText(data: Uint8Array | null, { isTerminal }: Painter): string {
  return isTerminal ? dataText(data).split(/\r?\n/).map(printableData).join("\n") : dataText(data);
}

/** A lossless JSON form of znode data: `data` if it is valid UTF-8, and `dataBase64` otherwise. */
export type DataJson = { readonly data: string | null } | { readonly dataBase64: string };

export function dataJson(data: Uint8Array | null): DataJson {
  if (data === null) return { data: null };
  try {
    return { data: strict.decode(data) };
  } catch {
    return { dataBase64: base64(data) };
  }
}

/** The reverse of {@link dataJson}. */
export function dataFromJson(value: DataJson): Uint8Array | null {
  if ("dataBase64" in value) return new Uint8Array(Buffer.from(value.dataBase64, "base64"));
  return value.data === null ? null : new TextEncoder().encode(value.data);
}

export function base64(data: Uint8Array): string {
  return Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString("base64");
}
