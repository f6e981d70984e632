import { checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { checkClientAndPath, count } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { deleteCurrent, releaseOwned } from "../shared/deletion.ts";
import { REPORTS } from "../shared/report.ts";
import { Rendezvous } from "./rendezvous.ts";

export const MEMBER_QUEUE = options({
  /** The number of members that must join before any of them proceeds. */
  members: count.required(),
  ...REPORTS.fields,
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
  readonly #rendezvous: Rendezvous;

  constructor(client: Client, path: string, options: MemberQueueOptions) {
    checkNoSurplus("MemberQueue", arguments, 3);
    checkClientAndPath("MemberQueue", client, path);
    this.path = path;
    this.#client = client;
    const { members } = MEMBER_QUEUE.read(options, "MemberQueue");
    this.#rendezvous = new Rendezvous(client, path, { members, flag: "start", endsWithMembers: false });
  }

  /**
   * Joins and waits until enough members have joined. Resolves with a handle whose `leave` removes this member. A
   * timeout or abort also removes it.
   */
  async join(
    options: MemberQueueJoinOptions = {},
  ): Promise<{ readonly path: string; leave(): Promise<void> } & AsyncDisposable> {
    checkNoSurplus("MemberQueue.join", arguments, 1);
    const { data, ...wait } = MEMBER_QUEUE_JOIN.read(options, "MemberQueue.join");
    const deadline = new Deadline(`gathering at ${this.path}`, wait);
    const newMember = () =>
      ({ prefix: `member-${crypto.randomUUID()}-`, mode: "ephemeral-sequential", data }) as const;
    const own = await this.#rendezvous.join(newMember, deadline);
    const leave = (): Promise<void> => releaseOwned(this.#client, own);
    return { path: own.path, leave, [Symbol.asyncDispose]: leave };
  }

  /** Deletes the `start` znode so that the queue can be used again. Call it after all members have left. */
  async reset(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("MemberQueue.reset", arguments, 1);
    const deadline = startDeadline(`resetting ${this.path}`, options, "MemberQueue.reset");
    await deleteCurrent(this.#client, this.#rendezvous.flagPath, deadline);
  }
}
