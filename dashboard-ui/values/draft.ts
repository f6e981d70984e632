import { fromHex, toHex, utf8Of } from "./bytes.ts";

/** Data in a text field. A text field turns every line end into LF, so `crlf` remembers to turn them back. */
export interface Draft {
  readonly form: "text" | "crlf" | "hex";
  readonly text: string;
}

/** The bytes as text if they survive a text field unchanged, and otherwise as hex. */
export function draftOf(bytes: Uint8Array): Draft {
  const text = utf8Of(bytes);
  if (text === undefined || text.includes("\0")) return hexDraftOf(bytes);
  if (!text.includes("\r")) return { form: "text", text };
  return /\r(?!\n)|(?<!\r)\n/.test(text)
    ? hexDraftOf(bytes)
    : { form: "crlf", text: text.replaceAll("\r", "") };
}

/** The bytes as hex. */
export function hexDraftOf(bytes: Uint8Array): Draft {
  return { form: "hex", text: toHex(bytes) };
}

/** The bytes to store. Throws for invalid hex. */
export function bytesOfDraft({ form, text }: Draft): Uint8Array {
  if (form === "hex") return fromHex(text);
  return new TextEncoder().encode(form === "crlf" ? text.replaceAll("\n", "\r\n") : text);
}
