import type { SettingProblem } from "./setting-problem.ts";
import { shareIdentity } from "./share-identity.ts";
import { shortened } from "./shortened.ts";

/**
 * Whether a failed operation may have taken effect.
 * - `not-applied`: it has not. A read, which has no effect, also reports this.
 * - `unknown`: it may have, or may still. The connection was lost, or the caller stopped waiting, between the request
 *   and its reply.
 */
export type Outcome = "not-applied" | "unknown";

interface ErrorTraits {
  readonly retryable: boolean;
  readonly outcome: Outcome;
  readonly cause?: unknown;
}

/** The base class of all errors from the client and the recipes. */
export abstract class ZooKeeperError extends Error {
  static {
    shareIdentity(ZooKeeperError, "ZooKeeperError");
  }

  /** Whether repeating the same call later may succeed. */
  readonly retryable: boolean;
  /** Whether the operation may have taken effect despite this error. */
  readonly outcome: Outcome;
  readonly #reason: string;
  #problem: SettingProblem | undefined;

  constructor(message: string, traits: ErrorTraits) {
    super(shortened(message), traits.cause === undefined ? undefined : { cause: traits.cause });
    this.retryable = traits.retryable;
    this.outcome = traits.outcome;
    this.#reason = message;
  }

  /** @internal The message without the client's call, for programs that report their own command. */
  get messageWithoutCall(): string {
    return shortened(this.#reason);
  }

  /** @internal The cause as data, for programs that have their own names for the settings. */
  get settingProblem(): SettingProblem | undefined {
    return this.#problem;
  }

  /** @internal */
  withProblem(problem: SettingProblem | undefined): this {
    this.#problem = problem;
    return this;
  }

  /** @internal Begins the message with the application's call, in place of any call that it named before. */
  nameCall(method: string, path: string | undefined): void {
    this.message = shortened(`${path === undefined ? method : `${method} ${path}`}: ${this.#reason}`);
  }

  /** @internal Overrides the outcome, for a call of several requests whose overall outcome differs from this one's. */
  withOutcome(outcome: Outcome): this {
    return Object.assign(this, { outcome });
  }
}

/** The call is invalid, so nothing was sent. Examples: a wrong argument type, a forbidden path, oversized data. */
export class MisuseError extends ZooKeeperError {
  static {
    shareIdentity(MisuseError, "MisuseError");
  }

  override readonly name = "MisuseError";

  constructor(message: string) {
    super(message, { retryable: false, outcome: "not-applied" });
  }

  /** @internal The message names the call already. */
  override nameCall(): void {}
}
