import { type Complete, checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import { type Client, MisuseError, type Stat } from "../../client/index.ts";
import { znodeData } from "../../protocol/argument-schemas.ts";
import { childOf } from "../../protocol/path.ts";
import type { OwnedZnodeOptions } from "../holds/owned-znode.ts";
import { checkClientAndPath, count, layout } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { deleteZnode, type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { REPORTS } from "../shared/report.ts";
import { waitUntil } from "../shared/wakeup.ts";
import { readIfExists, readStat } from "../shared/znode-calls.ts";
import { hexGuid } from "../shared/znode-path.ts";
import { Rendezvous } from "./rendezvous.ts";

export const DOUBLE_BARRIER = options({
  /** The number of members that must enter before any of them proceeds. */
  members: count.required(),
  /** Data of the member's znode. Default: empty. */
  data: znodeData.default("", "empty"),
  /** Whether to interoperate with Curator's or kazoo's double barrier. Default: "curator". */
  layout,
  ...REPORTS.fields,
});
/** Options for {@link DoubleBarrier}. */
export interface DoubleBarrierOptions extends OptionsOf<typeof DOUBLE_BARRIER> {}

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
  readonly #rendezvous: Rendezvous;
  /** A member is `inside` from the end of `enter` until `leave` settles. */
  #state: "outside" | "entering" | "inside" = "outside";
  /** The flag of the round that this member has entered. By the time of `leave`, the next round may have begun. */
  #ready: Promise<Stat | null> = Promise.resolve(null);
  #own: OwnedZnode | undefined;

  constructor(client: Client, path: string, options: DoubleBarrierOptions) {
    checkNoSurplus("DoubleBarrier", arguments, 3);
    checkClientAndPath("DoubleBarrier", client, path);
    this.path = path;
    this.#client = client;
    this.#options = DOUBLE_BARRIER.read(options, "DoubleBarrier");
    const { members } = this.#options;
    this.#rendezvous = new Rendezvous(client, path, { members, flag: "ready", endsWithMembers: true });
  }

  /**
   * Enters the barrier and resolves once enough members have entered. A timeout or abort withdraws this member.
   * @throws MisuseError if this member has already entered
   */
  async enter(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("DoubleBarrier.enter", arguments, 1);
    const deadline = startDeadline(`entering ${this.path}`, options, "DoubleBarrier.enter");
    if (this.#state !== "outside")
      throw new MisuseError(
        `this member has entered ${this.path} already: each member needs its own DoubleBarrier`,
      );
    const { layout, data } = this.#options;
    const newMember = (): OwnedZnodeOptions =>
      layout === "curator"
        ? { prefix: crypto.randomUUID(), mode: "ephemeral", data }
        : { prefix: hexGuid(), mode: "ephemeral", data, parentMode: "persistent" };
    this.#state = "entering";
    try {
      // After a `leave` that timed out, the others may still be in that round, whose flag would let us pass alone.
      if (this.#own !== undefined) await this.#leave(this.#own, deadline);
      this.#own = await this.#rendezvous.join(newMember, deadline);
      this.#ready = readStat(this.#client, this.#rendezvous.flagPath, new Deadline(deadline.what)).catch(
        () => null,
      );
      this.#state = "inside";
    } catch (error) {
      this.#state = "outside";
      throw error;
    }
  }

  /**
   * Leaves the barrier and resolves once all members have left. After a timeout or abort, this member has still left,
   * and another call continues the wait.
   * @throws MisuseError if this member has not entered
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("DoubleBarrier.leave", arguments, 1);
    const provided = WAIT.validate(options, "DoubleBarrier.leave");
    const own = this.#own;
    if (own === undefined) throw new MisuseError(`this member has not entered ${this.path}`);
    const deadline = new Deadline(`leaving ${this.path}`, provided);
    await this.#leave(own, deadline);
  }

  async #leave(own: OwnedZnode, deadline: Deadline): Promise<void> {
    try {
      const path = this.#rendezvous.flagPath;
      const stat = (await deadline.until(this.#ready)) ?? (await readStat(this.#client, path, deadline));
      await this.#waitForOthers(own, stat, deadline);
      // Delete `ready` last, even though kazoo deletes it first: a kazoo member that is still entering includes it in
      // its count of the children.
      if (stat !== null) await deleteZnode(this.#client, { path, stat }, { isCurrent: false }, deadline);
    } catch (error) {
      this.#rendezvous.withdraw(own);
      throw error;
    } finally {
      // Calls can overlap, and a slow one must not end the round that this member has entered since.
      if (this.#own === own && this.#state === "inside") this.#state = "outside";
    }
    if (this.#own === own) this.#own = undefined;
  }

  #waitForOthers(own: OwnedZnode, ready: Stat | null, deadline: Deadline): Promise<void> {
    const nextRound = new Set<string>();
    return waitUntil(this.#client, deadline, async (wakeup) => {
      const members = (await this.#rendezvous.members(deadline)).filter((name) => !nextRound.has(name));
      const others = members.filter((name) => name !== own.name);
      const staysLast = members[0] === own.name && others.length > 0;
      if (!staysLast && members.includes(own.name)) await deadline.until(releaseOwned(this.#client, own));
      const awaited = staysLast ? others.at(-1) : others[0];
      if (awaited === undefined) return true;
      const found = await readIfExists(this.#client, childOf(this.path, awaited), deadline, wakeup);
      if (found !== undefined && (await this.#isInNextRound(found.stat, ready, deadline)))
        nextRound.add(awaited);
      // If that member has already left, check again without waiting.
      if (found === undefined || nextRound.has(awaited)) wakeup.notify();
      return false;
    });
  }

  /** A fast member can leave and enter again before a slow one has noticed. They would then wait for each other. */
  async #isInNextRound(member: Stat, ready: Stat | null, deadline: Deadline): Promise<boolean> {
    // Only kazoo deletes the flag before the round has ended.
    if (ready === null) return this.#options.layout === "curator";
    if (member.czxid < ready.czxid) return false;
    return (await readStat(this.#client, this.#rendezvous.flagPath, deadline))?.czxid !== ready.czxid;
  }
}
