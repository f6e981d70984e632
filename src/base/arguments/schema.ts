import { MisuseError } from "../misuse-error.ts";
import { describeValue, either } from "./wording.ts";

/** Describes why a value failed validation. */
export interface Issue {
  /** The path to the invalid part, such as `.tls.key` or `[2].perms`, or "" for the value itself. */
  readonly at: string;
  /** Completes the sentence that begins with the argument's name: `must be a string, not null`. */
  readonly problem: string;
}

/** Whether an option is required, optional without a default, or optional with one. */
export type Presence = "required" | "optional" | "defaulted";

/** Builds the common issue `must be <expected>, not <value>`. */
export function mustBe(expected: string, value: unknown, isSecret = false): Issue {
  return { at: "", problem: `must be ${expected}, not ${describeValue(value, isSecret)}` };
}

/**
 * Describes the valid values of an argument or option: a run-time check, a TypeScript type and a description for error
 * messages. Schemas are immutable, so the modifier methods return a new one.
 */
export class Schema<T, P extends Presence = "optional"> {
  /** The description that follows `must be` in messages, such as `a string`. */
  readonly expected: string;
  /** Validates a value. Returns the issue, or undefined if the value is valid. @internal */
  readonly issueOf: (value: unknown) => Issue | undefined;
  readonly presence: P;
  /** The default value, used when the option is omitted. */
  readonly fallback: T | undefined;
  /** A description of the default when it is not a plain value, such as `a random UUID`. */
  readonly fallbackText: string | undefined;

  /** @internal */
  constructor(
    expected: string,
    issueOf: (value: unknown) => Issue | undefined,
    presence: P = "optional" as P,
    fallback?: T,
    fallbackText?: string,
  ) {
    this.expected = expected;
    this.issueOf = issueOf;
    this.presence = presence;
    this.fallback = fallback;
    this.fallbackText = fallbackText;
  }

  /** Makes the option required. @internal */
  required(): Schema<T, "required"> {
    return new Schema(this.expected, this.issueOf, "required");
  }

  /** Gives the option a default. If `text` is given, the manual shows it instead of the value. @internal */
  default(value: T, text?: string): Schema<T, "defaulted"> {
    return new Schema(this.expected, this.issueOf, "defaulted", value, text);
  }

  /** Describes in the manual what omitting the option means, without setting a default value. @internal */
  defaultText(text: string): Schema<T> {
    return new Schema<T>(this.expected, this.issueOf, "optional", undefined, text);
  }

  /** Accepts values of either this schema or `other`. @internal */
  or<U>(other: Schema<U, Presence>): Schema<T | U> {
    const expected = either(this.expected, other.expected);
    return new Schema<T | U>(expected, (value) => {
      const issue = this.issueOf(value);
      if (issue === undefined) return undefined;
      const second = other.issueOf(value);
      if (second === undefined) return undefined;
      // Prefer an issue in a nested part: that schema matched the outer shape, so it is probably the intended one.
      if (issue.at !== "" || second.at !== "") return issue.at === "" ? second : issue;
      return mustBe(expected, value);
    });
  }

  /** Also accepts null. @internal */
  orNull(): Schema<T | null> {
    return new Schema<T | null>(this.expected, (value) => (value === null ? undefined : this.issueOf(value)));
  }

  /** Keeps the value out of error messages, which then show only its type. @internal */
  secret(): Schema<T, P> {
    const issueOf = (value: unknown): Issue | undefined => {
      const issue = this.issueOf(value);
      return issue === undefined || issue.at !== "" ? issue : mustBe(this.expected, value, true);
    };
    return new Schema(this.expected, issueOf, this.presence, this.fallback, this.fallbackText);
  }

  /**
   * Asserts that an argument is valid.
   * @param call the function that the user called, such as `create` or `Lock.acquire`
   * @param name the argument's name, such as `path`
   * @throws MisuseError for example `create: path must be a string, not a number (42)`
   * @internal
   */
  check(value: unknown, call: string, name: string): asserts value is T {
    const issue = this.issueOf(value);
    if (issue !== undefined) throw misuse(call, name, issue);
  }
}

/** Turns an issue into the MisuseError that the caller sees. */
export function misuse(call: string, name: string, { at, problem }: Issue): MisuseError {
  const place = name === "" ? at.replace(/^\./, "") : name + at;
  return new MisuseError(place === "" ? `${call} ${problem}` : `${call}: ${place} ${problem}`);
}
