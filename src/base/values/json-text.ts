// What `JSON.parse` loses: the digits of a number, and the text of a member. All functions take valid JSON.

const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const STRING_OR_NUMBER = new RegExp(String.raw`${STRING}|-?\d[\d.eE+-]*`, "g");
const STRING_OR_PUNCTUATION = new RegExp(String.raw`${STRING}|[[\]{}:,]`, "g");
/** Most documents have neither 16 digits in a row nor an exponent of three digits, and need no closer look. */
const LARGE_NUMBER = /\d{16}|\d[eE]\+?\d{3}/;

/** A part of a value that `encodeJson` writes verbatim. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Returns the significant digits and the exponent, which are the same for all spellings of a number. */
function decimalOf(number: string): string {
  const [, whole = "", fraction = "", exponent = "0"] =
    /^-?(\d+)(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(number) ?? [];
  const digits = whole + fraction;
  const first = digits.search(/[1-9]/);
  if (first < 0) return "0";
  let end = digits.length;
  while (digits[end - 1] === "0") end--;
  return `${digits.slice(first, end)}e${Number(exponent) + whole.length - first}`;
}

/** Whether reading this number and writing it again gives another value. */
export function isRounded(number: string): boolean {
  return decimalOf(String(Number(number))) !== decimalOf(number);
}

/** Whether this is an integer that would be rounded, or any number that would become infinite. */
function isTooLarge(number: string): boolean {
  return (/^-?\d{16,}(\.0+)?$/.test(number) && isRounded(number)) || !Number.isFinite(Number(number));
}

/** Returns the position of the first number that {@link isTooLarge} and that is not `isExempt`. */
export function findTooLarge(json: string, isExempt?: (number: string) => boolean): number | undefined {
  if (!LARGE_NUMBER.test(json)) return undefined;
  for (const { 0: token, index } of json.matchAll(STRING_OR_NUMBER))
    if (token[0] !== '"' && isTooLarge(token) && !isExempt?.(token)) return index;
  return undefined;
}

/** Like `JSON.parse`, but the numbers that `isSpecial` selects get the value that `convert` makes of their text. */
export function parseNumbers(
  json: string,
  isSpecial: (number: string) => boolean,
  convert: (number: string) => unknown,
): unknown {
  // A reviver makes the parser several times slower.
  if (!json.matchAll(STRING_OR_NUMBER).some(([token]) => token[0] !== '"' && isSpecial(token)))
    return JSON.parse(json);
  const revive = (_: string, value: unknown, context?: { source?: string }): unknown =>
    typeof value === "number" && isSpecial(context!.source!) ? convert(context!.source!) : value;
  return JSON.parse(json, revive);
}

/** Parses JSON that is written back. A number that would change its spelling or value becomes a {@link JsonText}. */
export function parseVerbatim(json: string): unknown {
  return parseNumbers(
    json,
    (number) => String(Number(number)) !== number,
    (number) => new JsonText(number),
  );
}

/** Returns the text of each member of a JSON object. */
export function splitMembers(json: string): Map<string, string> {
  const members = new Map<string, string>();
  let [depth, previous, start] = [0, "", 0];
  let name: string | undefined;
  for (const { 0: token, index } of json.matchAll(STRING_OR_PUNCTUATION)) {
    if (depth === 1 && token === ":") [name, start] = [JSON.parse(previous), index + 1];
    else if (depth === 1 && name !== undefined && (token === "," || token === "}"))
      members.set(name, json.slice(start, index).trim());
    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
    previous = token;
  }
  return members;
}

/** The reverse of {@link splitMembers}. */
export function joinMembers(members: ReadonlyMap<string, string>): string {
  return `{${Array.from(members, ([name, text]) => `${JSON.stringify(name)}:${text}`).join(",")}}`;
}
