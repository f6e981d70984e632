import { type Complete, type OptionsOf, options } from "../base/arguments/index.ts";
import { type Client, MisuseError, type WatchCallback, type WatchEvent } from "../client/index.ts";
import { znodeData } from "../protocol/argument-schemas.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { checkClientAndPath, count, layout } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { resumeAfterDenial } from "./internal/denials.ts";
import { createOwned, type OwnedZnode } from "./internal/owned-znode.ts";
import {
  deleteEphemeral,
  deleteOnce,
  isSession,
  isSessionRenewed,
  retryAcrossSessions,
} from "./internal/retry.ts";
import { Wakeup, waitUntil } from "./internal/wakeup.ts";
import { childrenIfExists, readIfExists } from "./internal/znode-calls.ts";
import { hexGuid } from "./internal/znode-path.ts";

export const DOUBLE_BARRIER = options({
  /** The number of members that must enter before any of them proceeds. */
  members: count.required(),
  /** Data of the member's znode. Default: empty. */
  data: znodeData.default("", "empty"),
  /** Whether to interoperate with Curator's or kazoo's double barrier. Default: "curator". */
  layout,
});
/** Options for {@link DoubleBarrier}. */
export interface DoubleBarrierOptions extends OptionsOf<typeof DOUBLE_BARRIER> {}

const READY = "ready";

/**
 * A barrier that lets a group of processes start a computation together and finish it together.
 *
 * Layout: each member has an ephemeral znode, `<path>/<uuid>` (Curator's DistributedDoubleBarrier) or `<path>/<32 hex>`
 * (kazoo's DoubleBarrier). The member that completes the group creates `<path>/ready`.
 *
 * The two libraries leave differently, so do not mix them on one path. In Curator, the lowest member waits for the
 * highest, every other member deletes its own znode and waits for the lowest, and the last one deletes `ready`. kazoo
 * deletes `ready` first.
 */
export class DoubleBarrier {
  /** The parent path of the barrier's znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #options: Complete<typeof DOUBLE_BARRIER.fields>;
  #own: OwnedZnode | undefined;

  constructor(client: Client, path: string, options: DoubleBarrierOptions) {
    checkClientAndPath("DoubleBarrier", client, path);
    this.path = path;
    this.#client = client;
    this.#options = DOUBLE_BARRIER.read(options, "DoubleBarrier");
  }

  /**
   * Enters the barrier and resolves once enough members have entered. A timeout or abort withdraws this member.
   * @throws MisuseError if this member has already entered
   */
  async enter(options: WaitOptions = {}): Promise<void> {
    const deadline = startDeadline(`entering ${this.path}`, options, "DoubleBarrier.enter");
    if (this.#own !== undefined) throw new MisuseError(`this member has entered ${this.path} already`);
    // A waiting member holds nothing yet, so after a session expiry it can simply enter again.
    while (this.#own === undefined) {
      try {
        this.#own = await resumeAfterDenial(this.#client, deadline, () => this.#enterOnce(deadline));
      } catch (error) {
        if (!isSessionRenewed(this.#client, error)) throw error;
      }
    }
  }

  /** Makes one attempt to enter. Resolves with undefined if our znode was deleted, with the session or otherwise. */
  async #enterOnce(deadline: Deadline): Promise<OwnedZnode | undefined> {
    const { layout, data } = this.#options;
    const create =
      layout === "curator"
        ? ({ prefix: crypto.randomUUID(), mode: "ephemeral", data } as const)
        : ({ prefix: hexGuid(), mode: "ephemeral", data, parentMode: "persistent" } as const);
    const wakeup = new Wakeup();
    let isOpen = false;
    const watch = (event: WatchEvent): void => {
      // The first kazoo member to leave deletes `ready` immediately, so remember that it was created.
      if (event.type === "created") isOpen = true;
      wakeup.notify();
    };
    try {
      // Set the watch before creating our znode, so that we cannot miss `ready` when our znode completes the group.
      await this.#isReady(watch, deadline);
      const own = await createOwned(this.#client, this.path, create, deadline);
      const stop = wakeup.notifyOnEnd(this.#client);
      try {
        while (!isOpen && !(await this.#isReady(watch, deadline))) {
          const found = await readIfExists(this.#client, own.path, deadline, wakeup);
          if (found === undefined && !isOpen) return undefined;
          if (isOpen || (await this.#complete(deadline, () => isOpen))) break;
          await wakeup.wait(deadline);
          if (!isOpen && !isSession(this.#client, own.stat.ephemeralOwner)) return undefined;
        }
      } catch (error) {
        void deleteEphemeral(this.#client, own.path, own.stat.ephemeralOwner).catch(() => {});
        throw error;
      } finally {
        stop();
      }
      return own;
    } finally {
      this.#client.unwatch(childOf(this.path, READY), watch);
    }
  }

  async #isReady(watch: WatchCallback, deadline: Deadline): Promise<boolean> {
    const ready = childOf(this.path, READY);
    const probe = () => this.#client.exists(ready, { watch, ...deadline.options });
    return (await retryAcrossSessions(this.#client, probe)) !== null;
  }

  /** If enough members have entered, creates `ready` to notify the others and returns true. */
  async #complete(deadline: Deadline, isOpen: () => boolean): Promise<boolean> {
    if ((await this.#members(deadline)).length < this.#options.members) return false;
    if (isOpen()) return true;
    try {
      await retryAcrossSessions(this.#client, () =>
        this.#client.create(childOf(this.path, READY), deadline.options),
      );
    } catch (error) {
      if (isCode(error, "NONODE")) return false;
      if (!isCode(error, "NODEEXISTS")) throw error;
    }
    return true;
  }

  /**
   * Leaves the barrier and resolves once all members have left.
   * @throws MisuseError if this member has not entered
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    const provided = WAIT.validate(options, "DoubleBarrier.leave");
    const own = this.#own;
    if (own === undefined) throw new MisuseError(`this member has not entered ${this.path}`);
    const deadline = new Deadline(`leaving ${this.path}`, provided);
    const ready = childOf(this.path, READY);
    let isPresent = true;
    await waitUntil(this.#client, deadline, async (wakeup) => {
      const members = await this.#members(deadline);
      if (members.length === 0) return true;
      const lowest = members[0]!;
      const isLast = members.length === 1 && lowest === own.name;
      if (isLast || (isPresent && lowest !== own.name)) {
        await deleteEphemeral(this.#client, own.path, own.stat.ephemeralOwner);
        isPresent = false;
        if (isLast) return true;
      }
      const other = lowest === own.name ? members.at(-1)! : lowest;
      // If that member has already left, check again without waiting.
      if ((await readIfExists(this.#client, childOf(this.path, other), deadline, wakeup)) === undefined)
        wakeup.notify();
      return false;
    });
    // Delete `ready` last, even though kazoo deletes it first: a kazoo member that is still entering includes it in its
    // count of the children.
    await deleteOnce(this.#client, ready, () => deadline.options);
    this.#own = undefined;
  }

  async #members(deadline: Deadline): Promise<string[]> {
    const children = (await childrenIfExists(this.#client, this.path, deadline)) ?? [];
    return children.filter((name) => name !== READY).sort();
  }
}
