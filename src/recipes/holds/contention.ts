import type { Client, Data, GetResult } from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Layout } from "../shared/argument-schemas.ts";
import { type Deadline, withRollback } from "../shared/deadline.ts";
import { abandonOwned, type OwnedZnode, releaseOwned } from "../shared/deletion.ts";
import { pendingCleanups } from "../shared/pending-cleanups.ts";
import { isSession, isSessionExpired, retry, retryAcrossSessions } from "../shared/retry.ts";
import { isEndSuffix, sequenceEndError } from "../shared/sequence-end.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { mapCalls } from "../shared/znode-calls.ts";
import { hexGuid, sequenceOf, textOf } from "../shared/znode-path.ts";
import { createOwned } from "./owned-znode.ts";

/** Defines how the contenders below a znode are named and which of them block each other. */
export interface ContentionRules {
  /** Whose names the znodes have, Curator's or kazoo's, so that those libraries can take part in the same queue. */
  readonly layout: Layout;
  /** The part of a name between the GUID and the sequence number, such as `lock-` or `__rlock__`. */
  readonly marker: string;
  /** Returns the contender that `own` must wait for, if any. `sorted` lists all contenders by sequence number. */
  readonly blockerOf: (own: string, sorted: readonly string[]) => string | undefined;
  /** Whether a child with this name is a contender. Other children are ignored. */
  readonly isContender: (name: string) => boolean;
  /** Called with each list of the contenders. */
  readonly onListed?: (names: readonly string[]) => void;
}

/** Returns the contender just ahead of `own`. Each contender watches only that one, so a release wakes only one. */
export function nextLower(own: string, sorted: readonly string[]): string | undefined {
  return sorted[sorted.indexOf(own) - 1];
}

/** Returns a new, unique name for a contender's znode, without its sequence number. */
export function contenderPrefix(layout: Layout, marker: string): string {
  return layout === "curator" ? `_c_${crypto.randomUUID()}-${marker}` : `${hexGuid()}${marker}`;
}

/** Our znode has vanished from the queue: the session expired, or somebody deleted it. */
const LOST = Symbol("lost");

/**
 * A queue of ephemeral sequential znodes below one parent, on which locks, read/write locks and elections are built.
 * Each znode is a *contender*, and a `place` is the znode of the caller.
 */
export class Contention {
  readonly #client: Client;
  readonly #base: string;
  readonly #rules: ContentionRules;
  readonly #data: Data;

  constructor(client: Client, base: string, rules: ContentionRules, data: Data) {
    this.#client = client;
    this.#base = base;
    this.#rules = rules;
    this.#data = data;
  }

  /**
   * Joins the queue and waits for our turn. Nothing is held while waiting, so if the session expires or our znode is
   * deleted, it simply joins again.
   */
  acquire(deadline: Deadline): Promise<OwnedZnode> {
    return this.#contend(deadline, async (place, listed) =>
      (await this.waitTurn(place, deadline, listed)) ? place : LOST,
    );
  }

  /** Joins the queue. If another contender blocks us, leaves again and resolves with undefined. */
  async tryAcquire(deadline: Deadline): Promise<OwnedZnode | undefined> {
    // A znode that an earlier call of this client is still deleting would make a free lock look taken.
    const cleanups = pendingCleanups(this.#client, this.#base);
    if (cleanups !== undefined) await deadline.until(cleanups);
    return this.#contend(deadline, async (place, listed) => {
      const blocker = await this.#blocker(place, deadline, listed);
      if (typeof blocker !== "string") return blocker ?? place;
      await deadline.until(releaseOwned(this.#client, place));
      return undefined;
    });
  }

  /**
   * Joins the queue and calls `decide`, and joins again whenever our znode has been lost. If `decide` fails, the znode
   * is deleted in the background, because it would otherwise block the contenders behind it until the session ends.
   */
  async #contend<T>(
    deadline: Deadline,
    decide: (place: OwnedZnode, listed: Promise<string[]>) => Promise<T | typeof LOST>,
  ): Promise<T> {
    for (;;) {
      let place: OwnedZnode | undefined;
      try {
        let listed!: Promise<string[]>;
        place = await this.join(deadline, () => {
          listed = this.#listEarly(deadline);
        });
        const result = await decide(place, listed);
        if (result !== LOST) return result;
      } catch (error) {
        if (place !== undefined) abandonOwned(this.#client, place);
        if (!isSessionExpired(error)) throw withRollback(this.#client, error);
      }
      await this.#client.when("connected", deadline.options);
    }
  }

  /**
   * Joins the queue by creating our ephemeral sequential znode.
   * @param onSent is called right after each create has been sent
   * @throws MisuseError if the parent's sequence counter has reached its end
   */
  async join(deadline: Deadline, onSent?: () => void): Promise<OwnedZnode> {
    const { layout, marker } = this.#rules;
    const prefix = contenderPrefix(layout, marker);
    const parentMode = layout === "kazoo" ? "persistent" : "container";
    const options = { prefix, mode: "ephemeral-sequential", data: this.#data, parentMode, onSent } as const;
    const place = await createOwned(this.#client, this.#base, options, deadline);
    if (!isEndSuffix(place.name.slice(prefix.length))) return place;
    await deadline.until(releaseOwned(this.#client, place));
    throw sequenceEndError(this.#base);
  }

  /**
   * Lists the contenders right after our create, without waiting for its reply. A session's requests run in order, so
   * the list normally has our znode, and a free lock costs one round trip instead of two.
   */
  #listEarly(deadline: Deadline): Promise<string[]> {
    // An empty list makes `#blocker` list again, which reports the error if it persists.
    return this.contenders(deadline).catch(() => []);
  }

  /**
   * Waits until no contender blocks `place`, and resolves with true. Resolves with false if `place` has been deleted.
   * @param listed a list of the contenders that was requested together with the create
   */
  async waitTurn(place: OwnedZnode, deadline: Deadline, listed?: Promise<string[]>): Promise<boolean> {
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(this.#client);
    try {
      let blocker = await this.#blocker(place, deadline, listed);
      while (typeof blocker === "string") {
        if ((await this.#read(blocker, deadline, wakeup)) !== undefined) await wakeup.wait(deadline);
        blocker = await this.#blocker(place, deadline);
      }
      return blocker !== LOST;
    } finally {
      stop();
    }
  }

  /** Resolves with the names of all contenders in queue order. `wakeup` is notified when that list changes. */
  async contenders(deadline: Deadline, wakeup?: Wakeup): Promise<string[]> {
    const list = () =>
      this.#client.children(this.#base, { watch: wakeup?.at(this.#base), ...deadline.options });
    const listed = await retry(list, deadline).catch(ignoreCode("NONODE"));
    const names = bySequence(listed?.children.filter(this.#rules.isContender) ?? []);
    this.#rules.onListed?.(names);
    return names;
  }

  /** Resolves with the data of the last `count` contenders as text, in queue order. */
  contenderTexts(deadline: Deadline, count = Number.POSITIVE_INFINITY): Promise<string[]> {
    return retryAcrossSessions(
      this.#client,
      async () => {
        const names = (await this.contenders(deadline)).slice(-count);
        const found = await mapCalls(names, (name) => this.#read(name, deadline));
        return found.filter((each) => each !== undefined).map(({ data }) => textOf(data));
      },
      deadline,
    );
  }

  /** Resolves with the contender that `place` must wait for, with undefined if it is its turn, or with `LOST`. */
  async #blocker(
    place: OwnedZnode,
    deadline: Deadline,
    listed?: Promise<string[]>,
  ): Promise<string | undefined | typeof LOST> {
    // An early list without our znode has failed, or was made before its create, so it may miss contenders ahead of us.
    const early = await listed;
    const sorted = early?.includes(place.name) ? early : await this.contenders(deadline);
    // A client can give up its session before the servers expire it, so the list may still have the znode of our
    // previous session. That znode must not win the lock: the servers will delete it, and grant the lock to the next
    // contender.
    if (!sorted.includes(place.name) || !isSession(this.#client, place.stat.ephemeralOwner)) return LOST;
    return this.#rules.blockerOf(place.name, sorted);
  }

  /**
   * Reads a contender's znode, or resolves with undefined if it is gone. With `wakeup` it also watches the znode. That
   * uses `get` because `exists` would leave a watch on a name that is never created again.
   */
  #read(name: string, deadline: Deadline, wakeup?: Wakeup): Promise<GetResult | undefined> {
    const path = childOf(this.#base, name);
    const read = () => this.#client.get(path, { watch: wakeup?.at(path), ...deadline.options });
    return retry(read, deadline).catch(ignoreCode("NONODE"));
  }
}

/** Sorts names by their sequence number, ignoring the prefix. */
export function bySequence(names: readonly string[]): string[] {
  const numbered = names.map((name) => ({ name, sequence: sequenceOf(name) ?? 0 }));
  return numbered.sort((a, b) => a.sequence - b.sequence).map(({ name }) => name);
}
