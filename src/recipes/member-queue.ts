import { type OptionsOf, options } from "../base/arguments/index.ts";
import type { Client } from "../client/index.ts";
import { znodeData } from "../protocol/argument-schemas.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import { checkClientAndPath, count } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { resumeAfterDenial } from "./internal/denials.ts";
import { createOwned, type OwnedZnode } from "./internal/owned-znode.ts";
import { deleteEphemeral, isSession, isSessionRenewed, retryAcrossSessions } from "./internal/retry.ts";
import { Wakeup } from "./internal/wakeup.ts";
import { childrenIfExists, deleteIfExists, readIfExists, readStat } from "./internal/znode-calls.ts";

export const MEMBER_QUEUE = options({
  /** The number of members that must join before any of them proceeds. */
  members: count.required(),
});
/** Options for {@link MemberQueue}. */
export interface MemberQueueOptions extends OptionsOf<typeof MEMBER_QUEUE> {}

export const MEMBER_QUEUE_JOIN = options({
  /** Data of the member's znode. Default: empty. */
  data: znodeData.default("", "empty"),
  ...WAIT.fields,
});
/** Options for {@link MemberQueue.join}. */
export interface MemberQueueJoinOptions extends OptionsOf<typeof MEMBER_QUEUE_JOIN> {}

const START = "start";

/**
 * A rendezvous for a fixed number of processes: each one joins and then waits until all have joined.
 *
 * Layout (the "synchronising queue" of ZooKeeper tutorials): ephemeral sequential znodes `<path>/member-<uuid>-<seq>`.
 * The member that completes the group creates the persistent znode `<path>/start`, which all members watch.
 */
export class MemberQueue {
  /** The parent path of the members' znodes. */
  readonly path: string;
  readonly #client: Client;
  readonly #members: number;

  constructor(client: Client, path: string, options: MemberQueueOptions) {
    checkClientAndPath("MemberQueue", client, path);
    this.path = path;
    this.#client = client;
    this.#members = MEMBER_QUEUE.read(options, "MemberQueue").members;
  }

  /**
   * Joins and waits until enough members have joined. Resolves with a handle whose `leave` removes this member. A
   * timeout or abort also removes it.
   */
  async join(
    options: MemberQueueJoinOptions = {},
  ): Promise<{ readonly path: string; leave(): Promise<void> } & AsyncDisposable> {
    const { data, ...wait } = MEMBER_QUEUE_JOIN.read(options, "MemberQueue.join");
    const deadline = new Deadline(`gathering at ${this.path}`, wait);
    const joinOnce = async () => {
      const prefix = `member-${crypto.randomUUID()}-`;
      const create = { prefix, mode: "ephemeral-sequential", data } as const;
      const own = await createOwned(this.#client, this.path, create, deadline);
      const leave = (): Promise<void> => deleteEphemeral(this.#client, own.path, own.stat.ephemeralOwner);
      return (
        (await this.#gathered(own, leave, deadline)) && {
          path: own.path,
          leave,
          [Symbol.asyncDispose]: leave,
        }
      );
    };
    for (;;) {
      try {
        const member = await resumeAfterDenial(this.#client, deadline, joinOnce);
        if (member) return member;
      } catch (error) {
        // If the session expired during the wait, join again with the new session.
        if (!isSessionRenewed(this.#client, error)) throw error;
      }
    }
  }

  /** Deletes the `start` znode so that the queue can be used again. Call it after all members have left. */
  async reset(options: WaitOptions = {}): Promise<void> {
    const deadline = startDeadline(`resetting ${this.path}`, options, "MemberQueue.reset");
    await deleteIfExists(this.#client, childOf(this.path, START), deadline);
  }

  /** Waits until enough members have joined. Returns false if our znode was deleted, with the session or otherwise. */
  async #gathered(own: OwnedZnode, leave: () => Promise<void>, deadline: Deadline): Promise<boolean> {
    const start = childOf(this.path, START);
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(this.#client);
    try {
      for (;;) {
        // Set the watch before counting, so that we are notified if a later member completes the group.
        if ((await readStat(this.#client, start, deadline, wakeup)) !== null) return true;
        if ((await readIfExists(this.#client, own.path, deadline, wakeup)) === undefined) return false;
        const children = await childrenIfExists(this.#client, this.path, deadline);
        if (children === undefined) return false;
        if (children.filter((name) => name !== START).length >= this.#members) break;
        await wakeup.wait(deadline);
        if (!isSession(this.#client, own.stat.ephemeralOwner)) return false;
      }
    } catch (error) {
      void leave().catch(() => {});
      throw error;
    } finally {
      stop();
    }
    try {
      await retryAcrossSessions(this.#client, () => this.#client.create(start, deadline.options));
    } catch (error) {
      if (isCode(error, "NONODE")) return false;
      if (!isCode(error, "NODEEXISTS")) throw error;
    }
    return true;
  }
}
