import type { Client, Data, GetResult } from "../../client/index.ts";
import { ignoreCode } from "../../protocol/is-code.ts";
import { childOf } from "../../protocol/path.ts";
import type { Layout } from "./argument-schemas.ts";
import type { Deadline } from "./deadline.ts";
import { createOwned, type OwnedZnode } from "./owned-znode.ts";
import { deleteEphemeral, isSessionExpired, retry } from "./retry.ts";
import { isEndSuffix, sequenceEndError } from "./sequence-end.ts";
import { Wakeup } from "./wakeup.ts";
import { mapCalls } from "./znode-calls.ts";
import { hexGuid, sequenceOf, textOf } from "./znode-path.ts";

/** Defines how the contenders below a znode are named and which of them block each other. */
export interface ContentionRules {
  readonly layout: Layout;
  /** The part of a name between the GUID and the sequence number, such as `lock-` or `__rlock__`. */
  readonly marker: string;
  /** Returns the contender that `own` must wait for, if any. `sorted` lists all contenders by sequence number. */
  readonly blockerOf: (own: string, sorted: readonly string[]) => string | undefined;
  /** Whether a child with this name is a contender. Other children are ignored. */
  readonly isContender: (name: string) => boolean;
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
export class PositionLostError extends Error {}

/** A queue of ephemeral sequential znodes, on which locks, read/write locks and elections are built. */
export class Contention {
  readonly #client: Client;
  readonly #base: string;
  readonly #rules: ContentionRules;
  readonly #data: Data;
  /** Whether this object has ever joined the queue. */
  hasJoined = false;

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
  async acquire(deadline: Deadline): Promise<OwnedZnode> {
    for (;;) {
      try {
        const joined = this.join(deadline);
        const listed = this.#listEarly(deadline);
        return await this.waitTurn(await joined, deadline, listed);
      } catch (error) {
        if (!isSessionExpired(error) && !(error instanceof PositionLostError)) throw error;
        await deadline.until(this.#client.when("connected"));
      }
    }
  }

  /** Joins the queue. If another contender blocks us, leaves again and resolves with undefined. */
  async tryAcquire(deadline: Deadline): Promise<OwnedZnode | undefined> {
    const joined = this.join(deadline);
    const listed = this.#listEarly(deadline);
    const place = await joined;
    try {
      if ((await this.#blocker(place, deadline, listed)) === undefined) return place;
    } catch (error) {
      void this.leave(place).catch(() => {});
      throw error;
    }
    await this.leave(place);
    return undefined;
  }

  /**
   * Joins the queue by creating our ephemeral sequential znode.
   * @throws MisuseError if the parent's sequence counter has reached its end
   */
  async join(deadline: Deadline): Promise<OwnedZnode> {
    const { layout, marker } = this.#rules;
    const prefix = contenderPrefix(layout, marker);
    const parentMode = layout === "kazoo" ? "persistent" : "container";
    const options = { prefix, mode: "ephemeral-sequential", data: this.#data, parentMode } as const;
    const place = await createOwned(this.#client, this.#base, options, deadline);
    this.hasJoined = true;
    if (!isEndSuffix(place.name.slice(prefix.length))) return place;
    await deadline.until(this.leave(place));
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
   * Waits until no contender blocks `place`. Leaves the queue if the wait fails, times out or is aborted.
   * @param listed a list of the contenders that was requested together with the create
   */
  async waitTurn(place: OwnedZnode, deadline: Deadline, listed?: Promise<string[]>): Promise<OwnedZnode> {
    const wakeup = new Wakeup();
    const stop = wakeup.notifyOnEnd(this.#client);
    try {
      let blocker = await this.#blocker(place, deadline, listed);
      while (blocker !== undefined) {
        if ((await this.#read(blocker, deadline, wakeup)) !== undefined) await wakeup.wait(deadline);
        blocker = await this.#blocker(place, deadline);
      }
      return place;
    } catch (error) {
      // Delete the znode in the background, so that a timeout or abort reaches the caller immediately.
      if (!(error instanceof PositionLostError)) void this.leave(place).catch(() => {});
      throw error;
    } finally {
      stop();
    }
  }

  leave(place: OwnedZnode): Promise<void> {
    return deleteEphemeral(this.#client, place.path, place.stat.ephemeralOwner);
  }

  /** Resolves with the names of all contenders in queue order. */
  async contenders(deadline: Deadline): Promise<string[]> {
    const list = () => this.#client.children(this.#base, deadline.options);
    const listed = await retry(list).catch(ignoreCode("NONODE"));
    return bySequence(listed?.children.filter(this.#rules.isContender) ?? []);
  }

  /** Resolves with the data of all contenders as text, in queue order. */
  async contenderTexts(deadline: Deadline): Promise<string[]> {
    const found = await mapCalls(await this.contenders(deadline), (name) => this.#read(name, deadline));
    return found.filter((each) => each !== undefined).map(({ data }) => textOf(data));
  }

  async #blocker(
    place: OwnedZnode,
    deadline: Deadline,
    listed?: Promise<string[]>,
  ): Promise<string | undefined> {
    // An early list without our znode was made before a repeated create, so it may also miss contenders ahead of us.
    const early = await listed;
    const sorted = early?.includes(place.name) ? early : await this.contenders(deadline);
    if (!sorted.includes(place.name)) throw new PositionLostError(`${place.path} is gone`);
    return this.#rules.blockerOf(place.name, sorted);
  }

  /**
   * Reads a contender's znode, or resolves with undefined if it is gone. With `wakeup` it also watches the znode. That
   * uses `get` because `exists` would leave a watch on a name that is never created again.
   */
  #read(name: string, deadline: Deadline, wakeup?: Wakeup): Promise<GetResult | undefined> {
    const path = childOf(this.#base, name);
    const read = () => this.#client.get(path, { watch: wakeup?.at(path), ...deadline.options });
    return retry(read).catch(ignoreCode("NONODE"));
  }
}

/** Sorts names by their sequence number, ignoring the prefix. */
export function bySequence(names: readonly string[]): string[] {
  const numbered = names.map((name) => ({ name, sequence: sequenceOf(name) ?? 0 }));
  return numbered.sort((a, b) => a.sequence - b.sequence).map(({ name }) => name);
}
