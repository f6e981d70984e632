const SPACE = /[ \t\n\r]*/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const STRING_PART = /[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[\da-fA-F]{4}/y;

/** Says where a text stops being JSON. The messages of `JSON.parse` often lack that, and quote what may be a secret. */
export function jsonErrorPlace(text: string): { position: number; line: number; column: number } {
  const position = errorPosition(text);
  const lines = text.slice(0, position).split(/\r\n?|\n/);
  return { position, line: lines.length, column: lines.at(-1)!.length + 1 };
}

function errorPosition(text: string): number {
  let at = 0;
  const match = (pattern: RegExp): boolean => {
    pattern.lastIndex = at;
    const isMatch = pattern.test(text);
    if (isMatch) at = pattern.lastIndex;
    return isMatch;
  };
  const accept = (character: string): boolean => {
    match(SPACE);
    if (text[at] !== character) return false;
    at++;
    return true;
  };
  const restOfString = (): boolean => {
    while (match(STRING_PART));
    return text[at] === '"' && accept('"');
  };
  const closers: string[] = [];
  for (;;) {
    if (closers.at(-1) === "}" && !(accept('"') && restOfString() && accept(":"))) return at;
    const closer = accept("{") ? "}" : accept("[") ? "]" : undefined;
    if (closer !== undefined && !accept(closer)) {
      closers.push(closer);
      continue;
    }
    if (closer === undefined && !(accept('"') ? restOfString() : match(LITERAL))) return at;
    while (closers.length > 0 && accept(closers.at(-1)!)) closers.pop();
    match(SPACE);
    if (closers.length === 0 || !accept(",")) return at;
  }
}
