import { textStart } from "../../src/base/shortened.ts";

/** Control characters, and the invisible characters that reorder or hide text. Tabs and line ends are left alone. */
const INVISIBLE = /(?![\t\n]|\r\n)[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu;

/** Replaces invisible characters by signs, so that a name or a value cannot pose as another. */
export function visible(text: string): string {
  return text.replace(INVISIBLE, (character) => {
    const code = character.charCodeAt(0);
    return code < 0x20
      ? String.fromCharCode(0x2400 + code)
      : `‹U+${code.toString(16).toUpperCase().padStart(4, "0")}›`;
  });
}

/** As {@link visible}, but cut to a length that fits a row or a cell. */
export function visibleStart(text: string, lengthMax = 300): string {
  return visible(text.length > lengthMax ? `${textStart(text, lengthMax)}…` : text);
}
