import { MisuseError } from "../misuse-error.ts";
import { describeValue, either } from "./wording.ts";

/** Describes why a value failed validation. */
export interface Fault {
  /** The path to the invalid part, such as `.tls.key` or `[2].perms`, or "" for the value itself. */
  readonly at: string;
  /** Completes the sentence that begins with the argument's name: `must be a string, not null`. */
  readonly problem: string;
}

/** Whether an option is required, optional without a default, or optional with one. */
export type Presence = "required" | "optional" | "defaulted";

/** Builds the common fault `must be <expected>, not <value>`. */
export function mustBe(expected: string, value: unknown, isSecret = false): Fault {
  return { at: "", problem: `must be ${expected}, not ${describeValue(value, isSecret)}` };
}

/**
 * Describes the valid values of an argument or option: a run-time check, a TypeScript type and a description for error
 * messages. Kinds are immutable, so the modifier methods return a new one.
 */
export class Kind<T, P extends Presence = "optional"> {
  /** The description that follows `must be` in messages, such as `a string`. */
  readonly expected: string;
  /** Validates a value. Returns the fault, or undefined if the value is valid. */
  readonly faultOf: (value: unknown) => Fault | undefined;
  readonly presence: P;
  /** The default value, used when the option is omitted. */
  readonly fallback: T | undefined;
  /** A description of the default when it is not a plain value, such as `a random UUID`. */
  readonly fallbackText: string | undefined;

  constructor(
    expected: string,
    faultOf: (value: unknown) => Fault | undefined,
    presence: P = "optional" as P,
    fallback?: T,
    fallbackText?: string,
  ) {
    this.expected = expected;
    this.faultOf = faultOf;
    this.presence = presence;
    this.fallback = fallback;
    this.fallbackText = fallbackText;
  }

  /** Makes the option required. */
  required(): Kind<T, "required"> {
    return new Kind(this.expected, this.faultOf, "required");
  }

  /** Gives the option a default. If `text` is given, the manual shows it instead of the value. */
  default(value: T, text?: string): Kind<T, "defaulted"> {
    return new Kind(this.expected, this.faultOf, "defaulted", value, text);
  }

  /** Describes in the manual what omitting the option means, without setting a default value. */
  defaultText(text: string): Kind<T> {
    return new Kind<T>(this.expected, this.faultOf, "optional", undefined, text);
  }

  /** Accepts values of either this kind or `other`. */
  or<U>(other: Kind<U, Presence>): Kind<T | U> {
    const expected = either(this.expected, other.expected);
    return new Kind<T | U>(expected, (value) => {
      const fault = this.faultOf(value);
      if (fault === undefined) return undefined;
      const second = other.faultOf(value);
      if (second === undefined) return undefined;
      // Prefer a fault in a nested part: that kind matched the outer shape, so it is probably the intended one.
      if (fault.at !== "" || second.at !== "") return fault.at === "" ? second : fault;
      return mustBe(expected, value);
    });
  }

  /** Also accepts null. */
  orNull(): Kind<T | null> {
    return new Kind<T | null>(this.expected, (value) => (value === null ? undefined : this.faultOf(value)));
  }

  /** Also accepts the values that pass `test`, without advertising them. For values that version 0.1.0 accepted. */
  tolerating(test: (value: unknown) => boolean): Kind<T, P> {
    const faultOf = (value: unknown): Fault | undefined => (test(value) ? undefined : this.faultOf(value));
    return new Kind(this.expected, faultOf, this.presence, this.fallback, this.fallbackText);
  }

  /** Keeps the value out of error messages, which then show only its type. */
  secret(): Kind<T, P> {
    const faultOf = (value: unknown): Fault | undefined => {
      const fault = this.faultOf(value);
      return fault === undefined || fault.at !== "" ? fault : mustBe(this.expected, value, true);
    };
    return new Kind(this.expected, faultOf, this.presence, this.fallback, this.fallbackText);
  }

  /**
   * Asserts that an argument is valid.
   * @param call the function that the user called, such as `create` or `Lock.acquire`
   * @param name the argument's name, such as `path`
   * @throws MisuseError for example `create: path must be a string, not a number (42)`
   */
  check(value: unknown, call: string, name: string): asserts value is T {
    const fault = this.faultOf(value);
    if (fault !== undefined) throw misuse(call, name, fault);
  }
}

/** Turns a fault into the MisuseError that the caller sees. */
export function misuse(call: string, name: string, { at, problem }: Fault): MisuseError {
  const place = name === "" ? at.replace(/^\./, "") : name + at;
  return new MisuseError(place === "" ? `${call} ${problem}` : `${call}: ${place} ${problem}`);
}
