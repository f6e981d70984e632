import {
  type Complete,
  callable,
  isNumber,
  listOf,
  type OptionsOf,
  options,
  type Schema,
  string,
  typed,
} from "../base/arguments/index.ts";
import { Emitter } from "../base/emitter.ts";
import { type Client, MisuseError } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { childOf } from "../protocol/path.ts";
import type { Hold } from "./hold.ts";
import { checkClientAndPath, znodeName } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { Denials, isDenied } from "./internal/denials.ts";
import { ERRORS, report } from "./internal/report.ts";
import { BUSY_PAUSE_MS, isSessionExpired, isTransient, retry } from "./internal/retry.ts";
import { selfCheckingSignal } from "./internal/self-checking-signal.ts";
import { Waiters } from "./internal/waiters.ts";
import { Wakeup } from "./internal/wakeup.ts";
import { ensurePersistent } from "./internal/znode-calls.ts";
import { Lock } from "./lock.ts";
import { Party } from "./party.ts";

/** A function that returns the items assigned to the member `identifier`. */
export type PartitionRule = (
  identifier: string,
  members: readonly string[],
  items: readonly string[],
) => string[];

const strings: Schema<readonly string[]> = listOf(string, "strings");

const delay = typed<number>("a number of ms, 0 …", isNumber);

export const SET_PARTITIONER = options({
  /** The items to divide, as names without "/". All members must pass the same items. */
  items: listOf(znodeName, "names").required(),
  /**
   * This member's unique name. The default rule assigns items in the sort order of these names. Default: a random UUID.
   */
  identifier: znodeName.defaultText("a random UUID"),
  /** How long the membership must be stable before items are acquired. The default matches kazoo's. Default: 30000. */
  settleMs: delay.default(30_000),
  /** Returns the items assigned to a member. All members must use the same function. Default: {@link partition}. */
  partition: callable<PartitionRule>().default(partition, "`partition`"),
  ...ERRORS.fields,
});
/** Options for {@link SetPartitioner}. */
export interface SetPartitionerOptions extends OptionsOf<typeof SET_PARTITIONER> {}

/**
 * The default partition rule, the same as kazoo's. It deals the sorted items out to the sorted members, round robin,
 * and returns the share of `identifier`.
 */
export function partition(
  identifier: string,
  members: readonly string[],
  items: readonly string[],
): string[] {
  string.check(identifier, "partition", "identifier");
  strings.check(members, "partition", "members");
  strings.check(items, "partition", "items");
  const sorted = [...members].sort();
  const place = sorted.indexOf(identifier);
  if (place < 0) return [];
  return [...items].sort().filter((_, i) => i % sorted.length === place);
}

/** The items assigned to this process until the next rebalance. */
export interface Partition {
  /** The items that this process has locked. */
  readonly items: readonly string[];
  /** Aborted when the items must no longer be used, because the membership changed or the session may be lost. */
  readonly signal: AbortSignal;
}

/**
 * Divides a set of items among a group of processes, and rebalances whenever a member joins or leaves. Each item has a
 * lock, so a member receives it only after the previous owner has released it.
 *
 * Layout (kazoo's SetPartitioner): members are ephemeral znodes `<path>/party/<32 hex>-<identifier>`, and each item has
 * a lock in kazoo's layout at `<path>/locks/<item>`.
 */
export class SetPartitioner implements AsyncDisposable {
  /** The base path of the partitioner's znodes. */
  readonly path: string;
  /** This member's name. */
  readonly identifier: string;
  readonly #client: Client;
  readonly #options: Complete<typeof SET_PARTITIONER.fields>;
  readonly #party: Party;
  readonly #partyPath: string;
  readonly #stop = new AbortController();
  readonly #partitions = new Emitter<Partition>();
  readonly #changed = new Wakeup();
  readonly #waiters = new Waiters();
  #current: Partition | undefined;
  #running: Promise<void> | undefined;

  constructor(client: Client, path: string, options: SetPartitionerOptions) {
    checkClientAndPath("SetPartitioner", client, path);
    this.path = path;
    this.#client = client;
    this.#options = SET_PARTITIONER.read(options, "SetPartitioner");
    this.identifier = this.#options.identifier ?? crypto.randomUUID();
    this.#partyPath = childOf(path, "party");
    this.#party = new Party(client, this.#partyPath, {
      identifier: this.identifier,
      kind: "shallow",
      onError: (error) =>
        isDenied(error) ? report(`rejoining ${path}`, error, this.#options) : this.#fail(error),
    });
  }

  /**
   * Joins the group in the background and returns the partitioner.
   * @throws MisuseError if it was already started
   */
  start(): this {
    if (this.#running !== undefined)
      throw new MisuseError(`${this.path} is partitioned by this object already`);
    this.#running = this.#run().catch((error) => {
      if (!this.#stop.signal.aborted) this.#fail(error);
    });
    void this.#running.finally(() => this.#waiters.notify());
    return this;
  }

  /** This member's current partition, or undefined during a rebalance. */
  get current(): Partition | undefined {
    return this.#current?.signal.aborted === false ? this.#current : undefined;
  }

  /** Calls `listener` with every new partition. Returns a function that removes the listener. */
  on(listener: (partition: Partition) => void): () => void {
    return this.#partitions.on(listener);
  }

  /** Resolves with this member's partition, which may be empty, once all its items are locked. */
  async acquired(options: WaitOptions = {}): Promise<Partition> {
    const deadline = startDeadline(`the partition of ${this.path}`, options, "SetPartitioner.acquired");
    for (;;) {
      const { current } = this;
      if (current !== undefined) return current;
      await this.#waiters.wait(deadline);
    }
  }

  /** Releases all items and leaves the group. */
  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#running, this.#party.leave()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(): Promise<void> {
    const deadline = new Deadline(`partitioning ${this.path}`, { signal: this.#stop.signal });
    const denials = new Denials(`partitioning ${this.path}`, this.#options);
    const prepare = () => ensurePersistent(this.#client, this.#partyPath, deadline);
    await denials.retry(prepare, deadline, () => this.#waiters.isAwaited);
    await this.#party.join(deadline.options);
    // Wake up on every state change, not only on final ones: a suspended connection also invalidates the partition.
    const off = this.#client.on("state", () => this.#changed.notify());
    const stop = this.#changed.notifyOnEnd(this.#client);
    try {
      while (!this.#stop.signal.aborted) {
        try {
          await denials.retry(
            () => this.#round(deadline),
            deadline,
            (error) => this.#waiters.isAwaited && denials.isFromAcl(this.#client, error, deadline),
          );
        } catch (error) {
          if (isTransient(error)) await deadline.pause(BUSY_PAUSE_MS);
          else if (!isSessionExpired(error)) throw error;
          await deadline.until(this.#client.when("connected"));
        }
      }
    } finally {
      off();
      stop();
    }
  }

  #fail(error: unknown): void {
    this.#waiters.fail(`${this.path} is partitioned without ${this.identifier}`, error, this.#options);
    this.#stop.abort();
  }

  /** Runs one round: waits for a stable membership, locks our items, and holds them until the membership changes. */
  async #round(deadline: Deadline): Promise<void> {
    const members = await this.#settled(deadline);
    const controller = new AbortController();
    const share = this.#options.partition(this.identifier, members, this.#options.items);
    strings.check(share, "SetPartitioner", "what `partition` returns");
    const signal = AbortSignal.any([controller.signal, this.#stop.signal]);
    // This wait uses the round's signal, because a lost lock ends the round even if the membership is unchanged.
    const isStale = this.#whenStale(members, new Deadline(`a round of ${this.path}`, { signal }));
    void isStale.catch(() => {}).finally(() => controller.abort());
    const holds: Hold[] = [];
    try {
      for (const item of share) {
        const lock = new Lock(this.#client, childOf(this.path, `locks/${item}`), { layout: "kazoo" });
        const hold = await lock.acquire({ signal });
        holds.push(hold);
        const held = hold.signal;
        held.addEventListener("abort", () => controller.abort(), { once: true });
        if (held.aborted) controller.abort();
      }
      // Reading the signal checks every lock, so a lost lock ends the round immediately.
      this.#current = {
        items: share,
        signal: selfCheckingSignal(signal, () => void holds.every((hold) => hold.isHeld)),
      };
      this.#partitions.emit(this.#current);
      this.#waiters.notify();
      await isStale;
    } catch (error) {
      if (!controller.signal.aborted) throw error;
    } finally {
      controller.abort();
      this.#current = undefined;
      await Promise.all(holds.map((hold) => hold.release()));
    }
  }

  /** Resolves with the members once none has joined or left for `settleMs`. */
  async #settled(deadline: Deadline): Promise<string[]> {
    const { settleMs } = this.#options;
    for (;;) {
      const members = await this.#members(deadline);
      if (!members.includes(this.identifier)) {
        await this.#changed.wait(deadline);
        continue;
      }
      try {
        await this.#changed.wait(
          new Deadline("settling", { signal: this.#stop.signal, deadlineMs: settleMs }),
        );
      } catch (error) {
        if ((error as Error).name !== "DeadlineError") throw error;
        return members;
      }
    }
  }

  async #whenStale(members: readonly string[], deadline: Deadline): Promise<void> {
    const before = [...members].sort().join("/");
    for (;;) {
      await this.#changed.wait(deadline);
      if (this.#client.state !== "connected") return;
      if ((await this.#members(deadline)).sort().join("/") !== before) return;
    }
  }

  async #members(deadline: Deadline): Promise<string[]> {
    const call = { watch: this.#changed.at(this.#partyPath), ...deadline.options };
    try {
      const { children } = await retry(() => this.#client.children(this.#partyPath, call));
      return children.map((name) => name.slice(name.indexOf("-") + 1));
    } catch (error) {
      if (!isCode(error, "NONODE")) throw error;
      await ensurePersistent(this.#client, this.#partyPath, deadline);
      return this.#members(deadline);
    }
  }
}
