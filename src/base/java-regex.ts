/** A pattern is not valid in Java, or uses something that has no exact equivalent in JavaScript. */
export class JavaRegexError extends Error {
  override readonly name = "JavaRegexError";
}

/**
 * Compiles a pattern of `java.util.regex` to a RegExp that matches the same text and has the same groups.
 * @param use "whole" matches only the entire text, as Java's `matches` does; "all" finds every match
 * @throws {@link JavaRegexError}
 */
export function javaRegex(pattern: string, use: "first" | "all" | "whole" = "first"): RegExp {
  const source = new Translator(pattern).translate();
  try {
    return new RegExp(use === "whole" ? `^(?:${source})$` : source, use === "all" ? "gv" : "v");
  } catch (error) {
    throw new JavaRegexError(
      `${pattern} is not a valid pattern: ${(error as Error).message.split(": ").at(-1)}`,
    );
  }
}

/**
 * Converts a replacement of Java's `Matcher` to one for `String.replace` with the same pattern.
 * @throws {@link JavaRegexError} if it refers to a group that the pattern lacks, or ends in the middle of an escape
 */
export function javaReplacement(replacement: string, regex: RegExp): string {
  const empty = new RegExp(`${regex.source}|`, "v").exec("")!;
  const groupCount = empty.length - 1;
  return replacement.replace(
    /\\(.)|\$\{(\w+)\}|\$(\d+)|[\\$]/gs,
    (all, literal?: string, name?: string, digits?: string) => {
      if (literal !== undefined) return literal === "$" ? "$$" : literal;
      if (name !== undefined && name in (empty.groups ?? {})) return `$<${name}>`;
      if (digits === undefined || Number(digits[0]) > groupCount)
        throw new JavaRegexError(
          `${all} in the replacement ${replacement} names no group and escapes nothing`,
        );
      const length = digits.length > 1 && Number(digits.slice(0, 2)) <= groupCount ? 2 : 1;
      const group = Number(digits.slice(0, length));
      return (group === 0 ? "$&" : `$${String(group).padStart(2, "0")}`) + digits.slice(length);
    },
  );
}

const LINE_END = String.raw`[\n\r\x85\u2028\u2029]`;
const NOT_IN_CRLF = String.raw`(?<!\r(?=\n))`;
const BEFORE_LAST_LINE_END = String.raw`(?:${NOT_IN_CRLF}(?=(?:\r\n|${LINE_END})?$))`;

/** The members of `\d`, `\s` and so on. The capital letter negates each. */
const CLASS_ESCAPES: Readonly<Record<string, string>> = {
  d: "0-9",
  w: "a-zA-Z0-9_",
  s: String.raw`\t-\r `,
  h: String.raw` \t\xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000`,
  v: String.raw`\n-\r\x85\u2028\u2029`,
};

/** Java's POSIX classes hold only ASCII, unlike JavaScript's properties of the same names. */
const POSIX_CLASSES: Readonly<Record<string, string>> = {
  Lower: "a-z",
  Upper: "A-Z",
  Alpha: "a-zA-Z",
  Digit: "0-9",
  Alnum: "a-zA-Z0-9",
  XDigit: "0-9a-fA-F",
  ASCII: String.raw`\x00-\x7f`,
  Punct: String.raw`\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e`,
  Graph: String.raw`\x21-\x7e`,
  Print: String.raw`\x20-\x7e`,
  Blank: String.raw` \t`,
  Cntrl: String.raw`\x00-\x1f\x7f`,
  Space: String.raw`\t-\r `,
};

const CONTROL_ESCAPES: Readonly<Record<string, number>> = { t: 9, n: 10, f: 12, r: 13, a: 7, e: 27 };
const ANCHORS: Readonly<Record<string, string>> = {
  A: "^",
  z: "$",
  Z: BEFORE_LAST_LINE_END,
  b: "\\b",
  B: "\\B",
};

const escaped = (codePoint: number): string => `\\u{${codePoint.toString(16)}}`;

/** Reads a Java pattern and writes the source of a RegExp for the flag `v`. Flags are resolved here, not by RegExp. */
class Translator {
  readonly #pattern: string;
  #rest: string;
  /** The letters of the flags in force. */
  #flags = "";
  #captures = 0;
  /** How many alternatives and optional parts have been read. Each may leave a group without a match. */
  #choices = 0;
  /** The numbers and names of the groups that have ended. Only these may be referred to. */
  readonly #closed = new Set<string>();
  #hasBackReference = false;
  #mayLeaveGroupUnset = false;

  constructor(pattern: string) {
    this.#pattern = pattern;
    // Java also resolves \Q…\E before it parses, so a quantifier after \E applies to the last character.
    this.#rest = pattern.replace(/\\Q(.*?)(?:\\E|$)|\\./gs, (all, quoted?: string) =>
      quoted === undefined
        ? all
        : [...quoted].map((char) => `\\x{${char.codePointAt(0)!.toString(16)}}`).join(""),
    );
  }

  translate(): string {
    const source = this.#alternatives();
    if (this.#rest !== "") throw this.#invalid('a ")" closes no group');
    // A reference to a group without a match fails in Java, and matches the empty text in JavaScript.
    if (this.#hasBackReference && this.#mayLeaveGroupUnset)
      throw this.#unsupported("a back reference together with optional groups or alternatives");
    return source;
  }

  #take(start: RegExp): RegExpExecArray | undefined {
    const found = start.exec(this.#rest) ?? undefined;
    this.#rest = this.#rest.slice(found?.[0].length ?? 0);
    return found;
  }

  #alternatives(): string {
    let source = "";
    while (this.#rest !== "" && this.#rest[0] !== ")") {
      if (this.#take(/^\|/)) {
        source += "|";
        this.#choices++;
        this.#mayLeaveGroupUnset = true;
      } else source += this.#quantified();
    }
    return source;
  }

  #quantified(): string {
    const captures = this.#captures;
    const choices = this.#choices;
    const atom = this.#atom();
    const [, count, mode] = this.#take(/^([*+?]|\{\d+(?:,\d*)?\})([?+]?)/) ?? [];
    if (count === undefined) return atom;
    if (atom === "") throw this.#invalid(`${count} follows nothing that it could repeat`);
    if (mode === "+") throw this.#unsupported(`the possessive quantifier ${count}+`);
    // On each repetition JavaScript forgets the inner groups, while Java keeps their last match.
    if (
      count !== "?" &&
      this.#choices > choices &&
      this.#captures - captures > (/^\((?!\?[:=!]|\?<[=!])/.test(atom) ? 1 : 0)
    )
      throw this.#unsupported("a repeated group with alternatives or optional parts around other groups");
    if (/^[*?]|^\{0/.test(count) && this.#captures > captures) {
      this.#choices++;
      this.#mayLeaveGroupUnset = true;
    }
    return `(?:${atom})${count}${mode}`;
  }

  #atom(): string {
    const char = this.#take(/^./su)![0];
    const isMultiline = this.#flags.includes("m");
    switch (char) {
      case "(":
        return this.#group();
      case "[":
        return this.#characterClass();
      case ".":
        return this.#flags.includes("s") ? "[\\s\\S]" : `[^${LINE_END}]`;
      case "^":
        return isMultiline ? `(?:(?<=^|${LINE_END})${NOT_IN_CRLF}(?!$))` : "^";
      case "$":
        return isMultiline ? `(?:${NOT_IN_CRLF}(?=${LINE_END}|$))` : BEFORE_LAST_LINE_END;
      case "\\":
        return this.#escapeOutsideClass();
      default:
        if ("*+?{".includes(char)) throw this.#invalid(`"${char}" does not repeat anything; write \\${char}`);
        return `[${this.#range(char.codePointAt(0)!)}]`;
    }
  }

  #group(): string {
    const outer = this.#flags;
    const flags = this.#take(/^\?([a-zA-Z]*)(?:-([a-zA-Z]*))?([:)])/);
    if (flags !== undefined) {
      const [, on = "", off = "", end] = flags;
      const other = /[^ims]/.exec(on);
      if (other !== null) throw this.#unsupported(`the flag (?${other[0]})`);
      this.#flags = [...(outer + on)].filter((flag) => !off.includes(flag)).join("");
      if (end === ")") return "";
    }
    const kind = flags === undefined ? (this.#take(/^\?(?:<?[=!]|<[a-zA-Z]\w*>)/)?.[0] ?? "") : "?:";
    if (kind === "" && this.#rest.startsWith("?"))
      throw this.#unsupported(`the group (${this.#rest.slice(0, 2)}…)`);
    const captures = this.#captures;
    if (kind === "" || kind.endsWith(">")) this.#captures++;
    const body = this.#alternatives();
    if (!this.#take(/^\)/)) throw this.#invalid('a "(" is not closed');
    if (/[=!]$/.test(kind) && kind !== "?=" && this.#captures > captures)
      throw this.#unsupported("a group inside a look-behind or a negative look-ahead");
    if (kind === "" || kind.endsWith(">")) this.#closed.add(String(captures + 1)).add(`k${kind.slice(1)}`);
    this.#flags = outer;
    return `(${kind}${body})`;
  }

  #escapeOutsideClass(): string {
    const anchor = this.#take(/^[AzZbB]/)?.[0];
    if (anchor !== undefined) return ANCHORS[anchor]!;
    const reference = this.#take(/^(?:[1-9]|k<\w+>)/)?.[0];
    if (reference !== undefined) {
      if (this.#flags.includes("i") || this.#captures > 9 || !this.#closed.has(reference))
        throw this.#unsupported(`the back reference \\${reference} in this place`);
      this.#hasBackReference = true;
      return `\\${reference}`;
    }
    const member = this.#escape();
    return typeof member === "string" ? member : `[${this.#range(member)}]`;
  }

  /** Reads what follows a backslash. Returns a code point, or a whole class. */
  #escape(): number | string {
    const octal = this.#take(/^0([0-3][0-7]{2}|[0-7]{1,2})/)?.[1];
    if (octal !== undefined) return Number.parseInt(octal, 8);
    const pair = this.#take(/^u(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})/i);
    if (pair !== undefined)
      return String.fromCharCode(Number.parseInt(pair[1]!, 16), Number.parseInt(pair[2]!, 16)).codePointAt(
        0,
      )!;
    const hex = this.#take(/^(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|[xu]\{([\da-fA-F]+)\})/);
    if (hex !== undefined) return Number.parseInt(hex[1] ?? hex[2] ?? hex[3]!, 16);
    const control = this.#take(/^c(.)/s)?.[1];
    if (control !== undefined) return control.charCodeAt(0) ^ 64;
    const property = this.#take(/^([pP])(?:\{([^}]*)\}|(\w))/);
    if (property !== undefined)
      return `[${property[1] === "P" ? "^" : ""}${this.#property(property[2] ?? property[3]!)}]`;
    const char = this.#take(/^./su)?.[0];
    if (char === undefined) throw this.#invalid("it ends with a backslash");
    if (!/[a-zA-Z0-9]/.test(char)) return char.codePointAt(0)!;
    const members = CLASS_ESCAPES[char.toLowerCase()];
    if (members !== undefined) return `[${char < "a" ? "^" : ""}${members}]`;
    const code = CONTROL_ESCAPES[char];
    if (code === undefined) throw this.#unsupported(`the escape \\${char}`);
    return code;
  }

  #property(name: string): string {
    if (this.#flags.includes("i") && /^Lower$|^Upper$|L[lut]$/.test(name))
      throw this.#unsupported(`\\p{${name}} together with (?i)`);
    if (Object.hasOwn(POSIX_CLASSES, name)) return POSIX_CLASSES[name]!;
    const category = /^(?:Is|gc=|general_category=)?([LMNPSZC][a-z]?)$/.exec(name)?.[1];
    if (category !== undefined) return `\\p{${category}}`;
    if (/^Is(Alphabetic|Letter)$/.test(name)) return `\\p{${name.slice(2)}}`;
    const script = /^(?:Is|sc=|[sS]cript=)([A-Z][a-z]+)$/.exec(name)?.[1];
    if (script === undefined) throw this.#unsupported(`the class \\p{${name}}`);
    return `\\p{Script=${script}}`;
  }

  /** Reads a class after its "[". As in Java 9 and later, "^" negates the whole class, with all that it nests. */
  #characterClass(): string {
    const negation = this.#take(/^\^/)?.[0] ?? "";
    const operands = [""];
    // A "]" at the start is a member.
    for (let isFirst = true; isFirst || !this.#take(/^\]/); isFirst = false) {
      if (this.#rest === "") throw this.#invalid('a "[" is not closed');
      if (this.#take(/^&&/)) operands.push("");
      else operands[operands.length - 1] += this.#take(/^\[/) ? this.#characterClass() : this.#member();
    }
    if (operands.includes("") || this.#pattern.includes("&&&"))
      throw this.#unsupported('"&&" without two operands');
    return `[${negation}${operands.map((operand) => `[${operand}]`).join("&&")}]`;
  }

  #member(): string {
    const single = (): number | string =>
      this.#take(/^\\/) ? this.#escape() : this.#take(/^./su)![0].codePointAt(0)!;
    const first = single();
    if (typeof first === "string") return first;
    if (!this.#take(/^-(?=[^[\]])/)) return this.#range(first);
    const last = single();
    if (typeof last === "string" || last < first)
      throw this.#invalid("a range of characters has an invalid end");
    return this.#range(first, last);
  }

  /** The members of a class for a range. Java's `(?i)` covers only ASCII letters. */
  #range(first: number, last: number = first): string {
    let members = first === last ? escaped(first) : `${escaped(first)}-${escaped(last)}`;
    if (!this.#flags.includes("i")) return members;
    for (const a of [0x41, 0x61]) {
      const from = Math.max(first, a);
      const to = Math.min(last, a + 25);
      if (from <= to) members += `${escaped(from ^ 0x20)}-${escaped(to ^ 0x20)}`;
    }
    return members;
  }

  #invalid(reason: string): JavaRegexError {
    return new JavaRegexError(`${this.#pattern} is not a valid pattern: ${reason}`);
  }

  #unsupported(what: string): JavaRegexError {
    return new JavaRegexError(
      `${this.#pattern} uses ${what}, which is not supported. Write the pattern without it`,
    );
  }
}
