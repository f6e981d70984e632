import { type Client, KeeperError } from "../../client/index.ts";
import type { Deadline } from "./deadline.ts";
import { type ErrorSink, report } from "./report.ts";
import { isDenied, type RetryPolicy, repeat, retryAcrossSessions } from "./retry.ts";
import { hexGuid } from "./znode-path.ts";

const PAUSE_MS_MIN = 50;
const PAUSE_MS_MAX = 2000;

/** The pause before the next attempt, after this many earlier pauses. */
export function retryPauseMs(count: number): number {
  return Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** count);
}

export { isDenied };

/** Denials that are known to come from an ACL, so that an enclosing retry loop does not repeat the work. */
const aclDenials = new WeakSet<KeeperError>();

/** A rule is checked before the znode is looked up, so unlike an ACL it also denies access to a missing znode. */
async function isDeniedByRule(
  client: Client,
  { path = "/" }: KeeperError,
  deadline: Deadline,
): Promise<boolean> {
  const missing = `${path.replace(/\/$/, "")}/rule-probe-${hexGuid()}`;
  try {
    await retryAcrossSessions(client, () => client.exists(missing, deadline.options), deadline);
    // A restriction may deny only writes.
    await retryAcrossSessions(client, () => client.set(missing, "", deadline.options), deadline);
    return false;
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    return error.code === "NOAUTH";
  }
}

/** Paces background work that the servers deny, and reports each series of denials once. No event marks their end. */
export class Denials {
  readonly #what: string;
  readonly #options: ErrorSink;
  #count = 0;
  /** Whether no rule explained the last denial. The rule may have just ended, so the work gets one more attempt. */
  #suspectsAcl = false;
  #skipsPause = false;

  constructor(what: string, options: ErrorSink) {
    this.#what = what;
    this.#options = options;
  }

  /** Whether an ACL causes the denials, rather than a rule or a limit. A waiting call then rejects. */
  async isFromAcl(client: Client, error: KeeperError, deadline: Deadline): Promise<boolean> {
    if (aclDenials.has(error)) return true;
    const isUnexplained = error.code === "NOAUTH" && !(await isDeniedByRule(client, error, deadline));
    if (isUnexplained && this.#suspectsAcl) aclDenials.add(error);
    this.#suspectsAcl = isUnexplained;
    this.#skipsPause = isUnexplained;
    return aclDenials.has(error);
  }

  /** Resolves when the work should be tried again. */
  async pause(error: unknown, deadline: Deadline): Promise<void> {
    if (this.#skipsPause) {
      this.#skipsPause = false;
      return;
    }
    if (this.#count === 0)
      report(`${this.#what} is paused until the servers permit it`, error, this.#options);
    return deadline.pause(retryPauseMs(this.#count++));
  }

  /** Records that the work has succeeded. */
  reset(): void {
    this.#count = 0;
    this.#suspectsAcl = false;
  }

  /** Calls `work` until it is not denied, or until a denial `isFinal`. `policy` names what else it outlasts. */
  retry<T>(
    work: () => Promise<T>,
    deadline: Deadline,
    isFinal?: (error: KeeperError) => boolean | Promise<boolean>,
    policy?: RetryPolicy,
  ): Promise<T> {
    const onDenied = async (error: KeeperError): Promise<void> => {
      if (await isFinal?.(error)) throw error;
      await this.pause(error, deadline);
    };
    this.reset();
    return repeat(() => work(), { ...policy, onDenied }, deadline);
  }
}

/** Runs an operation that waits for other clients. If a rule or a limit denies it once it has waited, it starts again. */
export function resumeAfterDenial<T>(
  client: Client,
  deadline: Deadline,
  operation: () => Promise<T>,
): Promise<T> {
  const denials = new Denials(deadline.what, { client });
  const isFinal = (error: KeeperError) => !deadline.hasWaited || denials.isFromAcl(client, error, deadline);
  return denials.retry(operation, deadline, isFinal);
}
