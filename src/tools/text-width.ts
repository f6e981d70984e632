import { createRequire } from "node:module";
import { stripVTControlCharacters } from "node:util";

const require = createRequire(import.meta.url);

const WITHOUT_WIDTH = /[\p{Cc}\p{Cf}\p{Me}\p{Mn}]/gu;

/**
 * The number of columns that text takes on a terminal. `Intl.Segmenter` would be more exact for joined emoji, but it
 * crashes a Node.js that was built with small ICU.
 */
export function textWidth(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  // Most tables are ASCII, so the library is loaded here.
  const { eastAsianWidth }: typeof import("get-east-asian-width") = require("get-east-asian-width");
  let width = 0;
  for (const character of stripVTControlCharacters(text).replace(WITHOUT_WIDTH, ""))
    width += eastAsianWidth(character.codePointAt(0)!);
  return width;
}
