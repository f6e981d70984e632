import {
  checkNoSurplus,
  integer,
  type OptionsOf,
  oneOf,
  options,
  type Schema,
} from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { checkClientAndPath } from "../shared/argument-schemas.ts";
import type { WaitOptions } from "../shared/deadline.ts";
import {
  OPTIONAL_VALUES,
  type Storable,
  type Uninferred,
  type ValueOptions,
} from "../shared/value-format.ts";
import { ItemStore, PUT, type PutOptions, TAKE, type TakeOptions } from "./item-store.ts";
import { type Item, ItemValues } from "./item-values.ts";
import {
  curatorPriorityQueue,
  curatorQueue,
  KAZOO_PRIORITY,
  kazooPriorities,
  kazooQueue,
  zookeeperQueue,
} from "./queue-layout.ts";

const FIFO_LAYOUTS = { zookeeper: zookeeperQueue, kazoo: kazooQueue, curator: curatorQueue } as const;
const PRIORITY_LAYOUTS = { kazoo: kazooQueue, curator: curatorPriorityQueue } as const;

export const QUEUE = options({
  /**
   * The queue to interoperate with: "zookeeper" for ZooKeeper's own recipe and Curator's SimpleDistributedQueue,
   * "kazoo" for kazoo's Queue, or "curator" for Curator's DistributedQueue and its item format. Default: "zookeeper".
   */
  layout: oneOf("zookeeper", "kazoo", "curator").default("zookeeper"),
  ...OPTIONAL_VALUES.fields,
});
/** Options for {@link Queue}. */
export interface QueueOptions<T = Uint8Array, Input = Uninferred<T>>
  extends Pick<OptionsOf<typeof QUEUE>, "layout">,
    ValueOptions<T, Input> {}

/**
 * A distributed FIFO queue for any number of producers and consumers. A consumer takes an item by deleting its znode,
 * so the item is lost if the consumer then dies. {@link LockingQueue} keeps items until they are processed.
 *
 * Layout: persistent sequential znodes `<path>/qn-<seq>`, `<path>/entry-100-<seq>` or `<path>/queue-<seq>`.
 * @example
 * ```ts
 * const jobs = new Queue(zk, "/jobs", { codec: textCodec });
 * await jobs.put("resize image 7");
 * console.log(await jobs.take());
 * ```
 */
export class Queue<T = Uint8Array, Input = Uninferred<T>> {
  /** The parent path of the items' znodes. */
  readonly path: string;
  readonly #items: ItemStore<T>;

  constructor(client: Client, path: string, options: QueueOptions<T, Input> = {}) {
    checkNoSurplus("Queue", arguments, 3);
    checkClientAndPath("Queue", client, path);
    this.path = path;
    const { layout, ...values } = QUEUE.read(options, "Queue");
    this.#items = new ItemStore(
      client,
      path,
      FIFO_LAYOUTS[layout],
      new ItemValues(path, { ...values, client }),
    );
  }

  /** Appends an item; resolves with its path. */
  async put(data: Item<Input> | Storable<T, Input>, options: PutOptions = {}): Promise<string> {
    checkNoSurplus("Queue.put", arguments, 2);
    return this.#items.put("Queue.put", data, KAZOO_PRIORITY, PUT.validate(options, "Queue.put"));
  }

  /** Removes the first item and resolves with it, waiting for an item if the queue is empty. */
  async take(options: TakeOptions = {}): Promise<T> {
    checkNoSurplus("Queue.take", arguments, 1);
    return this.#items.take(TAKE.validate(options, "Queue.take"));
  }

  /** Removes the first item and resolves with it, or with undefined if the queue is empty. */
  async poll(options: TakeOptions = {}): Promise<T | undefined> {
    checkNoSurplus("Queue.poll", arguments, 1);
    return this.#items.poll(TAKE.validate(options, "Queue.poll"));
  }

  /** Resolves with the number of items in the queue. */
  async size(options: WaitOptions = {}): Promise<number> {
    checkNoSurplus("Queue.size", arguments, 1);
    return this.#items.size("Queue.size", this.path, options);
  }
}

export const PRIORITY_QUEUE = options({
  /**
   * The queue to interoperate with: "kazoo" for kazoo's Queue, with priorities from 0 to 999, or "curator" for
   * Curator's DistributedPriorityQueue, with signed 32-bit priorities. Default: "kazoo".
   */
  layout: oneOf("kazoo", "curator").default("kazoo"),
  ...OPTIONAL_VALUES.fields,
});
/** Options for {@link PriorityQueue}. */
export interface PriorityQueueOptions<T = Uint8Array, Input = Uninferred<T>>
  extends Pick<OptionsOf<typeof PRIORITY_QUEUE>, "layout">,
    ValueOptions<T, Input> {}

const PRIORITIES = {
  kazoo: kazooPriorities,
  curator: integer({ from: -0x8000_0000, to: 0x7fff_ffff }),
} as const;

/**
 * A distributed queue that delivers items with lower priority numbers first, and equal priorities in FIFO order.
 *
 * Layout: persistent sequential znodes `<path>/entry-<ppp>-<seq>` (kazoo) or `<path>/queue-<s><8 hex><seq>` (Curator).
 */
export class PriorityQueue<T = Uint8Array, Input = Uninferred<T>> {
  /** The parent path of the items' znodes. */
  readonly path: string;
  readonly #priorities: Schema<number>;
  readonly #items: ItemStore<T>;

  constructor(client: Client, path: string, options: PriorityQueueOptions<T, Input> = {}) {
    checkNoSurplus("PriorityQueue", arguments, 3);
    checkClientAndPath("PriorityQueue", client, path);
    const { layout, ...values } = PRIORITY_QUEUE.read(options, "PriorityQueue");
    this.path = path;
    this.#priorities = PRIORITIES[layout];
    this.#items = new ItemStore(
      client,
      path,
      PRIORITY_LAYOUTS[layout],
      new ItemValues(path, { ...values, client }),
    );
  }

  /**
   * Adds an item and resolves with its path.
   * @throws MisuseError if the priority is outside the layout's range
   */
  async put(
    data: Item<Input> | Storable<T, Input>,
    priority: number,
    options: PutOptions = {},
  ): Promise<string> {
    checkNoSurplus("PriorityQueue.put", arguments, 3);
    this.#priorities.check(priority, "PriorityQueue.put", "priority");
    return this.#items.put("PriorityQueue.put", data, priority, PUT.validate(options, "PriorityQueue.put"));
  }

  /** Removes the first item and resolves with it, waiting for an item if the queue is empty. */
  async take(options: TakeOptions = {}): Promise<T> {
    checkNoSurplus("PriorityQueue.take", arguments, 1);
    return this.#items.take(TAKE.validate(options, "PriorityQueue.take"));
  }

  /** Removes the first item and resolves with it, or with undefined if the queue is empty. */
  async poll(options: TakeOptions = {}): Promise<T | undefined> {
    checkNoSurplus("PriorityQueue.poll", arguments, 1);
    return this.#items.poll(TAKE.validate(options, "PriorityQueue.poll"));
  }

  /** Resolves with the number of items in the queue. */
  async size(options: WaitOptions = {}): Promise<number> {
    checkNoSurplus("PriorityQueue.size", arguments, 1);
    return this.#items.size("PriorityQueue.size", this.path, options);
  }
}
