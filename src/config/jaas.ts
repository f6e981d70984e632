import { isMisread, SAVE_AS_UTF8 } from "../base/decode-text.ts";
import { FileSyntaxError } from "./config-error.ts";
import { expandProperties, type Properties } from "./java-properties.ts";
import { rejectZeros } from "./properties.ts";

/** One login module of a section. */
export interface JaasModule {
  /** Name of a Java class. */
  readonly module: string;
  readonly flag: string;
  readonly options: ReadonlyMap<string, string>;
}

/**
 * Parses the file that `java.security.auth.login.config` names: `Section { module flag key="value" …; … };`. It
 * accepts the same words and comments as the JDK's parser.
 *
 * @param properties the values for `${name}` in options
 * @throws {@link FileSyntaxError}
 */
export function parseJaas(
  text: string,
  properties: Properties = new Map(),
): ReadonlyMap<string, readonly JaasModule[]> {
  rejectZeros(text);
  const reader = new TokenReader(text);
  try {
    return readSections(reader, properties);
  } catch (error) {
    // The JDK closes an open quote at the end of its line. If the rest then fails to parse, that quote is the likely
    // cause.
    if (reader.openQuoteLine === undefined) throw error;
    throw new FileSyntaxError(reader.openQuoteLine, "a quote is not closed in its line");
  }
}

function readSections(reader: TokenReader, properties: Properties): Map<string, JaasModule[]> {
  const sections = new Map<string, JaasModule[]>();
  while (reader.peek() !== undefined) {
    const name = reader.word("the name of a section");
    if (sections.has(name)) throw reader.problem(`there are two sections ${name}`);
    reader.symbol("{", `after ${name}`);
    const modules: JaasModule[] = [];
    while (reader.peek() !== "}") {
      // The word after a misplaced ";" may be part of a password, so the message does not quote it.
      if (modules.length > 0 && reader.peek() !== undefined && !isFlag(reader.peek(1)?.slice(1, -1) ?? ""))
        throw reader.problem(
          `expected "}" or another login module after this ";" in ${name}. Only the last option ends with ";"`,
        );
      modules.push(readModule(reader, name, properties));
    }
    reader.symbol("}", `after ${name}`);
    reader.symbol(";", `after the "}" of ${name}`);
    sections.set(name, modules);
  }
  return sections;
}

const FLAGS = ["required", "requisite", "sufficient", "optional"];

const isFlag = (word: string): boolean => FLAGS.includes(word.toLowerCase());

function readModule(reader: TokenReader, section: string, properties: Properties): JaasModule {
  const module = reader.word(`a login module in ${section}`);
  const wanted = `required, requisite, sufficient or optional after ${module}`;
  const flag = reader.word(wanted, isFlag).toLowerCase();
  const options = new Map<string, string>();
  while (reader.peek() !== ";" && reader.peek() !== "}" && reader.peek() !== undefined) {
    const key = reader.word(`an option of ${module}`);
    // Neither word is quoted in the message, because either may be part of a password.
    if (reader.peek() !== "=")
      throw reader.problem(`an option of ${module} has no "=". Write each option as name="value"`);
    reader.symbol("=", `after ${key}`);
    if (isMisread(key + reader.peek()))
      throw reader.problem(`an option of ${module} is not UTF-8. ${SAVE_AS_UTF8}`);
    options.set(key, expandProperties(reader.word('a value after "="'), properties));
  }
  reader.symbol(";", `after the options of ${module}`);
  return { module, flag, options };
}

interface Token {
  readonly text: string;
  readonly line: number;
  readonly kind: "symbol" | "word";
}

const COMMENT = /\/\*[\s\S]*?(?:\*\/|$)|\/[^\r\n]*/y;
/** The JDK starts a comment at any `/`. A value such as `keyTab=/etc/a.keytab` is accepted here without quotes. */
const UNQUOTED_PATH = /\/[^\s/*]/y;
const TOKEN = /\s+|"((?:[^"\\\r\n]|\\[\s\S]?)*)("?)|([{};=])|([\w.$-]+(?=\/[/*\s])|[^\s{};="]+)/y;

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

class TokenReader {
  readonly #tokens: Token[] = [];
  #at = 0;
  #lastLine = 1;
  /** The first line with a quote that is not closed. */
  readonly openQuoteLine: number | undefined;

  constructor(text: string) {
    for (let at = 0; at < text.length;) {
      const last = this.#tokens.at(-1);
      const isPath =
        last?.kind === "symbol" && last.text === "=" && matchAt(UNQUOTED_PATH, text, at) !== null;
      const comment = isPath ? null : matchAt(COMMENT, text, at);
      const [all, quoted, closing, symbol, word] = comment ?? matchAt(TOKEN, text, at)!;
      const line = this.#lastLine;
      at += all.length;
      if (closing === "") this.openQuoteLine ??= line;
      if (word?.startsWith("'")) throw new FileSyntaxError(line, `use double quotes ("), not single quotes`);
      if (word === "#") throw new FileSyntaxError(line, "a comment begins with //, not with #");
      if (symbol !== undefined) this.#tokens.push({ text: symbol, line, kind: "symbol" });
      else if (word !== undefined || quoted !== undefined)
        this.#tokens.push({ text: word ?? withoutEscapes(quoted!), line, kind: "word" });
      this.#lastLine += all.split(/\r\n|\r|\n/).length - 1;
    }
  }

  /** Returns an upcoming token without consuming it. Words are put in quotes to tell them from symbols. */
  peek(ahead = 0): string | undefined {
    const token = this.#tokens[this.#at + ahead];
    return token?.kind === "word" ? `"${token.text}"` : token?.text;
  }

  word(wanted: string, isRight: (word: string) => boolean = () => true): string {
    const token = this.#tokens[this.#at];
    if (token?.kind !== "word" || !isRight(token.text)) throw this.#unexpected(wanted);
    this.#at++;
    return token.text;
  }

  symbol(symbol: string, place: string): void {
    const token = this.#tokens[this.#at];
    if (token?.kind !== "symbol" || token.text !== symbol) throw this.#unexpected(`"${symbol}" ${place}`);
    this.#at++;
  }

  /** Builds an error for the line of the last token that was read. */
  problem(reason: string): FileSyntaxError {
    return new FileSyntaxError(this.#tokens[this.#at - 1]?.line ?? this.#lastLine, reason);
  }

  #unexpected(wanted: string): FileSyntaxError {
    const token = this.#tokens[this.#at];
    const found = token === undefined ? "the end of the file" : `"${token.text}"`;
    return new FileSyntaxError(token?.line ?? this.#lastLine, `expected ${wanted}, found ${found}`);
  }
}

const LETTERS: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

function withoutEscapes(text: string): string {
  return text.replace(/\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs, (_all, octal: string, letter: string) =>
    octal ? String.fromCharCode(Number.parseInt(octal, 8)) : (LETTERS[letter] ?? letter),
  );
}
