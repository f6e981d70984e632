import { SyntaxIssue } from "./syntax.ts";

const DEPTH_MAX = 500;
const SPACE = /[ \t\r\n]*/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
/** Anything but a quote, a backslash or a control character, or else one escape. */
const STRING_PART = /[ !#-[\]-\uffff]+|\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;

/**
 * Validates JSON and reports each value with its path, exactly as it is written. `JSON.parse` would round large
 * numbers and drop repeated keys, and its errors have no position in every browser.
 * @throws SyntaxIssue
 */
export function scanJson(text: string, onValue: (path: string, source: string) => void = () => {}): void {
  let at = text.startsWith("\ufeff") ? 1 : 0;
  const skip = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    if (!pattern.test(text)) return false;
    at = pattern.lastIndex;
    return true;
  };
  const take = (sign: string): boolean => {
    skip(SPACE);
    if (text[at] !== sign) return false;
    at++;
    return true;
  };
  const fail = (message: string): never => {
    throw new SyntaxIssue(message, at);
  };
  const restOfString = (): string => {
    const start = at - 1;
    while (skip(STRING_PART));
    if (text[at] !== '"') fail(text[at] === "\\" ? "Invalid escape" : "Expected a closing quote");
    return text.slice(start, ++at);
  };
  const items = (closing: string, item: (index: number) => void): void => {
    let index = 0;
    do item(index++);
    while (take(","));
    if (!take(closing)) fail(`Expected a comma or ${closing}`);
  };
  const member = (path: string, depth: number): void => {
    if (!take('"')) fail("Expected a key in double quotes");
    const key = restOfString();
    if (!take(":")) fail("Expected a colon");
    value(/^"[\w-]+"$/.test(key) ? `${path}${path && "."}${key.slice(1, -1)}` : `${path}[${key}]`, depth);
  };
  const value = (path: string, depth: number): void => {
    if (depth > DEPTH_MAX) fail(`Nested deeper than the limit of ${DEPTH_MAX} levels`);
    if (take("{")) {
      if (take("}")) onValue(path, "{}");
      else items("}", () => member(path, depth + 1));
    } else if (take("[")) {
      if (take("]")) onValue(path, "[]");
      else items("]", (index) => value(`${path}[${index}]`, depth + 1));
    } else if (take('"')) onValue(path, restOfString());
    else {
      const start = at;
      if (!skip(LITERAL)) fail("Expected a value");
      onValue(path, text.slice(start, at));
    }
  };
  value("", 0);
  skip(SPACE);
  if (at < text.length) fail("Expected the end of the text");
}
