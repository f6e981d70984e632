import { type OptionsOf, oneOf, options } from "../../base/arguments/index.ts";
import { type CallOptions, type Client, op, type Zxid } from "../../client/index.ts";
import { ignoreCode, isCode } from "../../protocol/is-code.ts";
import { childOf, sequenceSuffix } from "../../protocol/path.ts";
import { ownData } from "../shared/argument-schemas.ts";
import { Deadline, startDeadline, WAIT, type WaitOptions, withRollback } from "../shared/deadline.ts";
import { deleteCurrent } from "../shared/deletion.ts";
import { pendingCleanups } from "../shared/pending-cleanups.ts";
import { isClientFull, isSessionRenewed, outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { creationCount, isCounterAtEnd, isEndSuffix, sequenceEndError } from "../shared/sequence-end.ts";
import { type Wakeup, waitFor, waitUntil } from "../shared/wakeup.ts";
import { retryWrite, sendWrite } from "../shared/writes.ts";
import { childrenIfExists, readStat } from "../shared/znode-calls.ts";
import { readItem, removeItem } from "./item-removal.ts";
import type { ItemValues } from "./item-values.ts";
import { PutOrder } from "./put-order.ts";
import { type Claim, QueueConsumer } from "./queue-consumer.ts";
import { itemBytes, itemsOf, itemsToTake, type QueueLayout } from "./queue-layout.ts";

export const PUT = options({
  /**
   * What to do if the connection breaks before the reply. "reject" fails with `outcome: "unknown"`. "again" retries,
   * which may add the item twice. Default: "reject".
   */
  onLoss: oneOf("reject", "again").default("reject"),
  ...WAIT.fields,
});
/** Options for adding an item to a queue. */
export interface PutOptions extends OptionsOf<typeof PUT> {}

export const TAKE = options({
  /**
   * What to do if the connection breaks during a take and the item is gone afterwards, so it is unknown which consumer
   * removed it. With "deliver" an item may be delivered twice but is never lost. With "drop" it may be lost but is
   * never delivered twice. Default: "deliver".
   */
  onLoss: oneOf("deliver", "drop").default("deliver"),
  ...WAIT.fields,
});
/** Options for taking an item from a queue. */
export interface TakeOptions extends OptionsOf<typeof TAKE> {}

/** Stores items as persistent sequential znodes. The queue recipes are built on it. */
export class ItemStore<T> {
  readonly path: string;
  readonly #client: Client;
  readonly #layout: QueueLayout;
  /** Items not delivered yet from a znode that contained several, or that could not be put back. */
  readonly #rest: T[] = [];
  /** The calls of {@link take} that are in progress. */
  readonly #takers = new Set<{ wakeup?: Wakeup }>();
  readonly #putOrder: PutOrder;
  readonly #values: ItemValues<T>;
  #consumer: QueueConsumer | undefined;

  constructor(client: Client, path: string, layout: QueueLayout, values: ItemValues<T>) {
    this.#values = values;
    this.path = path;
    this.#client = client;
    this.#layout = layout;
    this.#putOrder = new PutOrder(client, path);
  }

  /**
   * Resolves with the item's path when it is in the queue.
   * @throws MisuseError if the queue's sequence counter has reached its end
   */
  async put(call: string, item: unknown, priority: number, options: PutOptions): Promise<string> {
    const deadline = new Deadline(`putting into ${this.path}`, options);
    const encoded = this.#values.encode(call, item);
    const data = encoded instanceof Promise ? await deadline.until(encoded) : encoded;
    const path = childOf(this.path, this.#layout.prefixOf(priority));
    const bytes = this.#layout.encode(itemBytes(ownData(data ?? "")));
    const send = (call: CallOptions) =>
      this.#client.create(path, { data: bytes, mode: "persistent-sequential", ...call });
    const create = async () => (await this.#create(send, deadline)).path;
    const created = await (options.onLoss === "again"
      ? retryWrite(this.#client, deadline, create)
      : create());
    if (!isEndSuffix(created.slice(path.length))) return created;
    await deleteCurrent(this.#client, created, deadline);
    throw sequenceEndError(this.path);
  }

  /**
   * Takes the next sequence number without adding an item. Resolves with a name that no other put will get, and with the
   * servers' time. The parent's version counts the reservations, so that a consumer can tell them from new items.
   * @throws MisuseError if the queue's sequence counter has reached its end
   */
  async reserve(
    priority: number,
    deadline: Deadline,
  ): Promise<{ readonly name: string; readonly atMs: number }> {
    const marker = childOf(this.path, "reservation");
    const operations = [op.create(marker), op.delete(marker), op.set(this.path, "")] as const;
    const send = () => this.#create((call) => this.#client.multi(operations, call), deadline);
    const [, , { stat }] = await retryAcrossSessions(this.#client, send, deadline);
    if (isCounterAtEnd(stat)) throw sequenceEndError(this.path);
    return {
      name: this.#layout.prefixOf(priority) + sequenceSuffix(creationCount(stat) - 1),
      atMs: stat.mtime,
    };
  }

  /** Sends a write that creates a child, in the order of the calls. */
  async #create<R>(send: (call: CallOptions) => Promise<R>, deadline: Deadline): Promise<R> {
    const order = this.#putOrder;
    const callNumber = order.nextNumber();
    const awaitTurn = (turn: Promise<void>) =>
      deadline.until(turn).catch((error) => Promise.reject(withRollback(this.#client, error)));
    if (order.isBlocked) await awaitTurn(order.resumed(callNumber));
    for (;;) {
      try {
        return await sendWrite(this.#client, deadline, send);
      } catch (error) {
        if (isCode(error, "NONODE")) await awaitTurn(order.created(callNumber));
        else if (isClientFull(error)) await awaitTurn(order.resumed(callNumber));
        else if (isCode(error, "NODEEXISTS") && (await this.#isAtEnd(deadline)))
          throw sequenceEndError(this.path);
        else if (!isSessionRenewed(this.#client, error) || outcomeOf(error) === "unknown") throw error;
      }
    }
  }

  async #isAtEnd(deadline: Deadline): Promise<boolean> {
    const stat = await readStat(this.#client, this.path, deadline);
    return stat !== null && isCounterAtEnd(stat);
  }

  /** Removes and returns the first item, waiting for one if the queue is empty. */
  async take(options: TakeOptions): Promise<T> {
    const deadline = new Deadline(`taking from ${this.path}`, options);
    const taker: { wakeup?: Wakeup } = {};
    this.#takers.add(taker);
    return waitFor(this.#client, deadline, (wakeup) => {
      taker.wakeup = wakeup;
      return this.#takeNow(deadline, options, wakeup);
    }).finally(() => this.#takers.delete(taker));
  }

  /** Removes and returns the first item, or undefined if the queue is empty. */
  poll(options: TakeOptions): Promise<T | undefined> {
    return this.#takeNow(new Deadline(`taking from ${this.path}`, options), options);
  }

  async size(call: string, queue: string, options: WaitOptions): Promise<number> {
    const deadline = startDeadline(`the size of ${queue}`, options, call);
    const cleanups = pendingCleanups(this.#client, this.path);
    if (cleanups !== undefined) await deadline.until(cleanups);
    return itemsOf(this.#layout, await this.#children(deadline)).length;
  }

  /** Resolves once the queue has no items, with the zxid of its last change, or undefined if its znode is missing. */
  async drained(deadline: Deadline): Promise<Zxid | undefined> {
    const list = () => this.#client.children(this.path, deadline.options);
    for (;;) {
      const listed = await retryAcrossSessions(this.#client, list, deadline).catch(ignoreCode("NONODE"));
      const last = itemsToTake(this.#layout, this.path, listed?.children ?? [])
        .sort()
        .at(-1);
      if (last === undefined) return listed?.stat.pzxid;
      // Watching the parent would take a listing for each item.
      await waitUntil(this.#client, deadline, async (wakeup) => {
        const stat = await readStat(this.#client, childOf(this.path, last), deadline, wakeup).catch(
          ignoreCode("NOAUTH"),
        );
        if (stat !== undefined) return stat === null;
        return !(await childrenIfExists(this.#client, this.path, deadline, wakeup))?.includes(last);
      });
    }
  }

  async #children(deadline: Deadline): Promise<readonly string[]> {
    return (await childrenIfExists(this.#client, this.path, deadline)) ?? [];
  }

  async #takeNow(deadline: Deadline, options: TakeOptions, wakeup?: Wakeup): Promise<T | undefined> {
    this.#consumer ??= new QueueConsumer(this.#client, { items: this.path }, this.#layout);
    const remove = (name: string) => this.#remove(childOf(this.path, name), deadline, options);
    const cleanups = pendingCleanups(this.#client, this.path);
    if (cleanups !== undefined) await deadline.until(cleanups);
    while (this.#rest.length === 0) {
      const items = await this.#consumer.claim(remove, deadline, wakeup);
      if (items === undefined) break;
      this.#rest.push(...items.filter((item) => item !== undefined));
    }
    return this.#rest.shift();
  }

  /** Reads and deletes a znode. */
  async #remove(path: string, deadline: Deadline, options: TakeOptions): Promise<Claim<T[]>> {
    const item = await readItem(this.#client, path, deadline).catch(ignoreCode("NONODE"));
    if (item === undefined) return "missed";
    const items = (): Uint8Array[] => this.#layout.decode(item.data ?? new Uint8Array(0));
    // An item is decoded before its znode is deleted, so an invalid one is not lost.
    const values = await deadline.until(this.#values.read(path, item.stat.mzxid, items));
    if (values === undefined) return "skipped";
    const removal = {
      acceptsDuplicate: options.onLoss !== "drop",
      keep: () => {
        this.#rest.push(...values);
        for (const { wakeup } of this.#takers) wakeup?.notify();
      },
    };
    return (await removeItem(this.#client, item, removal, deadline)) ? { item: values } : "missed";
  }
}
