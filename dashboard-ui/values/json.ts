import { printParseErrorCode, visit } from "jsonc-parser";
import { SyntaxIssue } from "./syntax.ts";

const DEPTH_MAX = 500;
const MESSAGES: Readonly<Record<string, string>> = {
  PropertyNameExpected: "Expected a key in double quotes",
  ValueExpected: "Expected a value",
  ColonExpected: "Expected a colon",
  CommaExpected: "Expected a comma",
  CloseBraceExpected: "Expected a comma or }",
  CloseBracketExpected: "Expected a comma or ]",
  EndOfFileExpected: "Expected the end of the text",
  InvalidCommentToken: "JSON has no comments",
  UnexpectedEndOfString: "Expected a closing quote",
  UnexpectedEndOfNumber: "Invalid number",
  InvalidUnicode: "Invalid escape",
  InvalidEscapeCharacter: "Invalid escape",
  InvalidCharacter: "A control character needs an escape",
};

/**
 * Validates JSON and reports each value with its path, exactly as it is written. `JSON.parse` would round large
 * numbers and drop repeated keys, and its errors have no position in every browser.
 * @throws SyntaxIssue
 */
export function scanJson(text: string, onValue: (path: string, source: string) => void = () => {}): void {
  let depth = 0;
  // The path of the innermost container, for as long as it has no content.
  let emptyPath: string | undefined;
  const begin = (
    offset: number,
    _length: number,
    _line: number,
    _column: number,
    path: () => Steps,
  ): void => {
    if (++depth > DEPTH_MAX)
      throw new SyntaxIssue(`Nested deeper than the limit of ${DEPTH_MAX} levels`, offset);
    emptyPath = pathText(path());
  };
  const end = (source: string): void => {
    depth--;
    if (emptyPath !== undefined) onValue(emptyPath, source);
    emptyPath = undefined;
  };
  visit(
    text.replace(/^\ufeff/, " "),
    {
      onObjectBegin: begin,
      onArrayBegin: begin,
      onObjectEnd: () => end("{}"),
      onArrayEnd: () => end("[]"),
      onLiteralValue(_value, offset, length, _line, _column, path) {
        emptyPath = undefined;
        onValue(pathText(path()), text.slice(offset, offset + length));
      },
      onError(code, offset) {
        throw new SyntaxIssue(
          MESSAGES[printParseErrorCode(code)] ?? "Unexpected text. Strings need double quotes",
          offset,
        );
      },
    },
    { disallowComments: true },
  );
}

type Steps = readonly (string | number)[];

function pathText(steps: Steps): string {
  return steps.reduce<string>(
    (path, step) =>
      typeof step === "string" && /^[\w-]+$/.test(step)
        ? `${path}${path && "."}${step}`
        : `${path}[${JSON.stringify(step)}]`,
    "",
  );
}
