import { withoutUrlPasswords } from "../base/shown-path.ts";
import type { MembershipErrorCode } from "../core/quorum/membership.ts";

/** Where a value was written. */
export type Origin =
  | { readonly kind: "file"; readonly file: string; readonly line?: number }
  | { readonly kind: "entry" }
  | { readonly kind: "flag" };

/** The kinds of problems that tools tell apart. Where the doctor has a finding of its own for one, this is its id. */
export type ProblemCode =
  | MembershipErrorCode
  | "quorum-key-missing"
  | "myid-missing"
  | "myid-invalid"
  | "myid-not-listed"
  | "port-conflict"
  | "dynamic-file-missing"
  | "files-misplaced";

/** The same for notices. */
export type NoticeCode =
  | "dynamic-file-empty"
  | "servers-share-address"
  | "single-server-line"
  | "voter-count"
  | "peer-type-mismatch"
  | "peer-type-omitted"
  | "key-misspelled"
  | "key-unknown"
  | "option-inactive"
  | "key-repeated"
  | "comment-in-value"
  | "path-relative"
  | "path-misread"
  | "auth-provider-unknown"
  | "login-not-required"
  | "sasl-other-realm"
  | "sasl-without-users";

/** One thing that is wrong with the configuration. */
export interface ConfigProblem {
  /** What is wrong, in Apache's wording if Apache has a message for it (configuration 1.5). */
  readonly reason: string;
  readonly code?: ProblemCode;
  readonly origin?: Origin;
  readonly key?: string;
  /** The value as written. It is omitted for secrets. */
  readonly value?: string;
  /** The allowed range or values, when there is one. */
  readonly allowed?: string;
  /** How to fix the problem, as a sentence without a full stop. Omitted if the reason and the range make it clear. */
  readonly advice?: string;
}

/** The configuration cannot be used: the process must exit with code 2 before it touches any data. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  /** Every problem that was found. There is at least one. */
  readonly problems: readonly ConfigProblem[];
  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map(describeProblem).join("\n"));
    this.problems = problems;
  }
}

/** A line of a properties, JAAS or password file is malformed. */
export class FileSyntaxError extends Error {
  override readonly name = "FileSyntaxError";
  readonly line: number;
  readonly advice: string | undefined;

  constructor(line: number, message: string, advice?: string) {
    super(message);
    this.line = line;
    this.advice = advice;
  }
}

/** Runs a parser, and reports its {@link FileSyntaxError} as a {@link ConfigError} in `file`. */
export function parseFile<T>(file: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof FileSyntaxError)) throw error;
    const { message: reason, advice, line } = error;
    throw new ConfigError([{ reason, ...(advice && { advice }), origin: { kind: "file", file, line } }]);
  }
}

/** Returns a function that attributes a problem to `file` as a whole, unless it already has an origin. */
export function inFile(file: string | null): (problem: ConfigProblem) => ConfigProblem {
  return (problem) =>
    problem.origin !== undefined || file === null ? problem : { ...problem, origin: { kind: "file", file } };
}

/**
 * Formats a problem as one line, for example:
 * `zoo.cfg line 4: tickTime=abc: For input string: "abc" (allowed: 0 or more ms). Write a whole number`
 */
export function describeProblem({ reason, origin, key, value, allowed, advice }: ConfigProblem): string {
  const where = origin === undefined ? "" : `${describeOrigin(origin)}: `;
  const what = key === undefined ? "" : `${key}${value === undefined ? "" : `=${value}`}: `;
  const range = allowed === undefined || allowed === "" ? "" : ` (allowed: ${allowed})`;
  const now = advice === undefined ? "" : `${range === "" && /[.!?]$/.test(reason) ? "" : "."} ${advice}`;
  return showHidden(withoutUrlPasswords(`${where}${what}${reason}${range}${now}`));
}

const HIDDEN = /[^\P{C}\n]|[^\P{Z} ]/gu;

/** Replaces invisible characters, such as a no-break space pasted from a web page, with `\uXXXX` escapes. */
export function showHidden(text: string): string {
  return text.replace(HIDDEN, (char) => `\\u${char.codePointAt(0)!.toString(16).padStart(4, "0")}`);
}

/** Removes invisible characters from a text. */
export function withoutHidden(text: string): string {
  return text.replace(HIDDEN, "");
}

function describeOrigin(origin: Origin): string {
  if (origin.kind === "flag") return "system property";
  if (origin.kind === "entry") return "argument";
  return origin.line === undefined ? origin.file : `${origin.file} line ${origin.line}`;
}
