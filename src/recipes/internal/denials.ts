import type { KeeperError } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Deadline } from "./deadline.ts";
import { type ErrorOptions, report } from "./report.ts";

const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 2000;

/** Whether a rule, an ACL, a quota or the memory limit rejected the call. An operator can lift each of them. */
export function isDenied(error: unknown): boolean {
  return isCode(error, "NOAUTH", "QUOTAEXCEEDED", "APIERROR");
}

/** Paces background work that the servers deny, and reports each series of denials once. No event marks their end. */
export class Denials {
  readonly #what: string;
  readonly #options: ErrorOptions;
  #count = 0;

  constructor(what: string, options: ErrorOptions) {
    this.#what = what;
    this.#options = options;
  }

  /** Resolves when the work should be tried again. */
  pause(error: unknown, deadline: Deadline): Promise<void> {
    if (this.#count === 0)
      report(`${this.#what} is paused until the servers permit it`, error, this.#options);
    return deadline.pause(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** this.#count++));
  }

  /** Records that the work has succeeded. */
  reset(): void {
    this.#count = 0;
  }

  /** Calls `work` until it is not denied, or until a denial `isFinal`. */
  async retry<T>(
    work: () => Promise<T>,
    deadline: Deadline,
    isFinal?: (error: KeeperError) => boolean,
  ): Promise<T> {
    for (this.reset(); ; ) {
      try {
        return await work();
      } catch (error) {
        if (!isDenied(error) || isFinal?.(error as KeeperError)) throw error;
        await this.pause(error, deadline);
      }
    }
  }
}

/** Runs an operation that waits for other clients. If it is denied after it has begun to wait, it starts again. */
export function resumeAfterDenial<T>(deadline: Deadline, operation: () => Promise<T>): Promise<T> {
  return new Denials(deadline.what, {}).retry(operation, deadline, () => !deadline.hasWaited);
}
