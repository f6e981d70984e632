import type { Client, Stat, WatchEvent } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import { createOwned, type OwnedZnodeOptions } from "../holds/owned-znode.ts";
import type { Deadline } from "../shared/deadline.ts";
import { cleanUp, deleteOwned, deleteZnode, type OwnedZnode } from "../shared/deletion.ts";
import { resumeAfterDenial } from "../shared/denials.ts";
import { pendingCleanups } from "../shared/pending-cleanups.ts";
import { isSession, retryAcrossSessions } from "../shared/retry.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { childrenIfExists, readIfExists, readStat } from "../shared/znode-calls.ts";

export interface RendezvousOptions {
  readonly members: number;
  /** The name of the persistent child that the member who completes the group creates. */
  readonly flag: string;
  /** Whether the flag lasts only while the group has members. */
  readonly endsWithMembers: boolean;
}

/** Makes processes wait until enough of them are present. `DoubleBarrier` and `MemberQueue` are built on it. */
export class Rendezvous {
  readonly flagPath: string;
  readonly #client: Client;
  readonly #path: string;
  readonly #options: RendezvousOptions;

  constructor(client: Client, path: string, options: RendezvousOptions) {
    this.flagPath = childOf(path, options.flag);
    this.#client = client;
    this.#path = path;
    this.#options = options;
  }

  /** Resolves with our znode once the group is complete. A waiting member whose znode is deleted joins again. */
  async join(newMember: () => OwnedZnodeOptions, deadline: Deadline): Promise<OwnedZnode> {
    const attempt = () =>
      retryAcrossSessions(this.#client, () => this.#joinOnce(newMember(), deadline), deadline);
    for (;;) {
      const own = await resumeAfterDenial(this.#client, deadline, attempt);
      if (own !== undefined) return own;
    }
  }

  /** Resolves with the names of the members, sorted. */
  async members(deadline: Deadline): Promise<string[]> {
    const children = (await childrenIfExists(this.#client, this.#path, deadline)) ?? [];
    return children.filter((name) => name !== this.#options.flag).sort();
  }

  /** Removes a member in the background. */
  withdraw(own: OwnedZnode): void {
    cleanUp(this.#client, own.path, async (deadline) => {
      await deleteOwned(this.#client, own);
      if (!this.#options.endsWithMembers) return;
      await this.#removeUnusedFlag(await readStat(this.#client, this.flagPath, deadline), deadline);
    });
  }

  /** If all members of a round die, their flag stays, and would let the next member pass alone. */
  async #removeUnusedFlag(stat: Stat | null, deadline: Deadline): Promise<void> {
    if (stat === null || (await this.members(deadline)).length > 0) return;
    await deleteZnode(this.#client, { path: this.flagPath, stat }, { isCurrent: true }, deadline);
  }

  /** Resolves with undefined if our znode was deleted, with the session or otherwise. */
  async #joinOnce(member: OwnedZnodeOptions, deadline: Deadline): Promise<OwnedZnode | undefined> {
    const client = this.#client;
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(client);
    let isComplete = false;
    const watch = (event: WatchEvent): void => {
      // The first kazoo member to leave deletes the flag immediately, so remember that it was created.
      if (event.type === "created") isComplete = true;
      wakeup.notify();
    };
    const readFlag = () =>
      retryAcrossSessions(
        client,
        () => client.exists(this.flagPath, { watch, ...deadline.options }),
        deadline,
      );
    let own: OwnedZnode | undefined;
    try {
      // Set the watch before creating our znode, so that we cannot miss the flag when our znode completes the group.
      const flag = await readFlag();
      if (flag !== null && this.#options.endsWithMembers) {
        await this.#removeUnusedFlag(flag, deadline);
        await readFlag();
      }
      // The znode of a rejected attempt would count as a second member.
      const cleanups = pendingCleanups(client, this.#path, "ended");
      if (cleanups !== undefined) await deadline.until(cleanups);
      own = await createOwned(client, this.#path, member, deadline);
      while (!isComplete && (await readFlag()) === null) {
        const found = await readIfExists(client, own.path, deadline, wakeup);
        if (isComplete) break;
        if (found === undefined || !isSession(client, own.stat.ephemeralOwner)) return undefined;
        if (await this.#complete(deadline, () => isComplete)) break;
        await wakeup.wait(deadline);
        if (!isComplete && !isSession(client, own.stat.ephemeralOwner)) return undefined;
      }
      return own;
    } catch (error) {
      if (own !== undefined) this.withdraw(own);
      throw error;
    } finally {
      stop();
      client.unwatch(this.flagPath, watch);
    }
  }

  /** If enough members are present, creates the flag to notify the others and returns true. A retry counts again. */
  #complete(deadline: Deadline, isComplete: () => boolean): Promise<boolean> {
    return retryWrite(this.#client, deadline, async () => {
      const { length } = await this.members(deadline);
      if (isComplete() || length < this.#options.members) return isComplete();
      try {
        await sendWrite(this.#client, deadline, (options) => this.#client.create(this.flagPath, options));
      } catch (error) {
        if (isCode(error, "NONODE")) return false;
        if (!isCode(error, "NODEEXISTS")) throw error;
      }
      return true;
    });
  }
}
