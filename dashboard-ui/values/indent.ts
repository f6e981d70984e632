/** Deeper levels are not indented further, so that the output cannot grow with the square of the input. */
const DEPTH_MAX = 20;

const newLine = (depth: number): string => `\n${"  ".repeat(Math.max(0, Math.min(depth, DEPTH_MAX)))}`;

/** Whether the text is a JSON object or array. */
export function isJson(text: string): boolean {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== undefined;
  } catch {
    return false;
  }
}

/** Indents valid JSON. Only white space changes: parsing it would round 64-bit numbers and drop repeated keys. */
export function indentJson(text: string): string {
  let depth = 0;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[[\]{},:]|\s+/gs, (token) => {
    if (token === "{" || token === "[") return token + newLine(++depth);
    if (token === "}" || token === "]") return newLine(--depth) + token;
    if (token === ",") return token + newLine(depth);
    return token === ":" ? ": " : token.trim();
  });
}

/** Whether the text begins and ends like XML. */
export function isXml(text: string): boolean {
  return /^\s*<[?!\p{L}]/u.test(text) && text.trimEnd().endsWith(">");
}

const XML_PART =
  /<!--.*?(?:-->|$)|<!\[CDATA\[.*?(?:\]\]>|$)|<[^<>/!?][^<>]*[^<>/]>[^<]*<\/[^<>]*>|<\w>[^<]*<\/\w>|<[^<>]*>?|[^<]+/gs;

/** Puts each XML element on its own line. The text is only cut into pieces, and never given to a parser. */
export function indentXml(text: string): string {
  let depth = 0;
  const indented = text.replace(XML_PART, (part) => {
    if (part.trim() === "") return "";
    if (part.startsWith("</")) return newLine(--depth) + part;
    const isOpening = /^<[^!?]/.test(part) && !part.endsWith("/>") && !part.includes("</");
    return newLine(isOpening ? depth++ : depth) + part.trim();
  });
  return indented.trimStart();
}
