import type { Client, WatchEvent } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { OwnedZnode } from "../shared/deletion.ts";
import { retry } from "../shared/retry.ts";

/** A watch costs a request and an event. Holds that are released within this time do without one. */
const START_DELAY_MS = 10;

type Loss = "deleted" | "suspended";

/**
 * Tells a `Hold`, such as an acquired lock, that its znode was deleted or replaced by another with the same name, even
 * if that happened before the watch started. Without it, the holder would go on working after the next contender has
 * got the lock.
 */
export class DeletionWatch {
  readonly #client: Client;
  readonly #znode: OwnedZnode;
  readonly #onLost: (reason: Loss) => void;
  readonly #timer: ReturnType<typeof setTimeout>;
  /**
   * A pending request of the holder that deletes the znode. The watch event of that deletion arrives before the reply.
   * The watch waits for the reply, which normally stops it, and so neither reads the znode nor reports a loss.
   */
  ownDeletion: Promise<unknown> | undefined;
  /**
   * Whether the last read found the znode, and no event has arrived since. A release can then delete the znode without
   * checking first that the path still leads to it.
   */
  isConfirmed = false;
  #state: "waiting" | "watching" | "stopped" = "waiting";

  constructor(client: Client, znode: OwnedZnode, onLost: (reason: Loss) => void) {
    this.#client = client;
    this.#znode = znode;
    this.#onLost = onLost;
    this.#timer = setTimeout(() => this.start(), START_DELAY_MS);
    // The fake timers of a test may be numbers, which have no `unref`.
    this.#timer.unref?.();
  }

  /** Starts watching without the delay. */
  start(): void {
    if (this.#state !== "waiting") return;
    clearTimeout(this.#timer);
    this.#state = "watching";
    this.#check();
  }

  stop(): void {
    if (this.#state === "watching") this.#client.unwatch(this.#znode.path, this.#check);
    clearTimeout(this.#timer);
    this.#state = "stopped";
  }

  /**
   * Reads the znode, and sets the watch again. A deletion event is not reported without that read, because the end of
   * the session causes the same event, and the holder should then be told that its session has ended.
   */
  readonly #check = (event?: WatchEvent): void => {
    this.isConfirmed = false;
    void this.#loss(event).then((loss) => {
      this.isConfirmed = loss === undefined;
      if (loss !== undefined && this.#state === "watching") this.#onLost(loss);
    });
  };

  async #loss(event: WatchEvent | undefined): Promise<Loss | undefined> {
    const { path, stat } = this.#znode;
    // The read uses `get`, because `exists` would leave a watch on a name that is never created again.
    const options = { watch: this.#check, deadlineMs: Number.POSITIVE_INFINITY };
    if (this.ownDeletion !== undefined) await this.ownDeletion;
    try {
      return await retry(async () => {
        if (this.#state !== "watching") return undefined;
        return (await this.#client.get(path, options)).stat.czxid === stat.czxid ? undefined : "deleted";
      });
    } catch (error) {
      // A denied read sets no watch, so the holder would not notice a later deletion. The hold must count as lost.
      if (isCode(error, "NOAUTH")) return event?.type === "deleted" ? "deleted" : "suspended";
      // The holder learns of the end of the session or the client from the client's state.
      return isCode(error, "NONODE") ? "deleted" : undefined;
    }
  }
}
