import { hostname } from "node:os";
import {
  AuthFailedError,
  type Client,
  type ConnectOptions,
  connect,
  KeeperError,
} from "../../client/index.ts";

const LOCK_PATH = "/zookeeper/rollout";
const DEADLINE_MS = 10_000;
/** Also how long a run that was killed keeps the lock, while its last command may still be stopping a server. */
const SESSION_TIMEOUT_MS = 15_000;

/** An ephemeral znode that allows one rolling change in an ensemble. Two could each stop a member at the same time. */
export class RolloutLock {
  readonly #options: ConnectOptions;
  readonly #warn: (message: string) => void;
  #client: Client | undefined;
  #hasWarned = false;

  constructor(options: ConnectOptions, warn: (message: string) => void) {
    this.#options = options;
    this.#warn = warn;
  }

  /** Acquires the lock, or confirms that it is still held. Resolves with the reason to wait, if there is one. */
  async acquire(addresses: readonly string[], isRepair = false): Promise<string | undefined> {
    try {
      this.#client ??= await connect(addresses.join(), {
        ...this.#options,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        connectDeadlineMs: DEADLINE_MS,
        requestDeadlineMs: DEADLINE_MS,
      });
      return await this.#acquireWith(this.#client);
    } catch (error) {
      const reason = `Cannot lock ${LOCK_PATH}: ${(error as Error).message}`;
      const isRejected = error instanceof KeeperError || error instanceof AuthFailedError;
      if (isLostRace(error) || !(isRejected || isRepair)) return reason;
      // The change may be what repairs an ensemble that rejects writes.
      if (!this.#hasWarned) this.#warn(`Warning: make sure that no other rollout is running. ${reason}`);
      this.#hasWarned = true;
      return undefined;
    }
  }

  async release(): Promise<void> {
    await this.#client?.close();
  }

  async #acquireWith(client: Client): Promise<string | undefined> {
    await client.sync(LOCK_PATH);
    if ((await client.exists(LOCK_PATH)) === null)
      await client.create(LOCK_PATH, { data: `process ${process.pid} on ${hostname()}`, mode: "ephemeral" });
    const { data, stat } = await client.get(LOCK_PATH);
    if (stat.ephemeralOwner.equals(client.session!.id)) return undefined;
    return `Another rollout or migration holds ${LOCK_PATH}: ${new TextDecoder().decode(data?.subarray(0, 300))}.`;
  }
}

function isLostRace(error: unknown): boolean {
  return error instanceof KeeperError && (error.code === "NODEEXISTS" || error.code === "NONODE");
}
