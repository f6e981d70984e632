import { integer, type Schema } from "../../base/arguments/index.ts";
import { MisuseError } from "../../client/index.ts";
import { isEndSuffix, sequenceEndError } from "../shared/sequence-end.ts";
import { utf8 } from "../shared/znode-path.ts";

/** Defines how a queue names and encodes its items. Sorting the names as strings gives the queue order. */
export interface QueueLayout {
  /** Returns the part of an item's name before the sequence number. */
  readonly prefixOf: (priority: number) => string;
  readonly isItem: (name: string) => boolean;
  readonly encode: (data: Uint8Array) => Uint8Array;
  /** Returns the items in a znode. Curator's format allows several per znode. */
  readonly decode: (data: Uint8Array) => Uint8Array[];
}

/** The library whose znode layout a queue uses, and with which it can therefore interoperate. */
export type QueueLayoutName = "zookeeper" | "kazoo" | "curator";

/** The last sequence number is used again and again, so a consumer could read one item with it and delete another. */
export function itemsOf({ isItem }: QueueLayout, children: readonly string[]): string[] {
  return children.filter((name) => isItem(name) && !isEndSuffix(name.slice(-10)));
}

/** @throws MisuseError if only items from after the end of the sequence counter are left */
export function itemsToTake(layout: QueueLayout, parent: string, children: readonly string[]): string[] {
  const names = itemsOf(layout, children);
  const isPastEnd = (name: string): boolean =>
    layout.isItem(name) || layout.isItem(name.replace(/-(\d{10})$/, "$1"));
  if (names.length === 0 && children.some(isPastEnd)) throw sequenceEndError(parent);
  return names;
}

/** kazoo's default priority. */
export const KAZOO_PRIORITY = 100;

/** kazoo writes a priority as three decimal digits. */
export const kazooPriorities: Schema<number> = integer({ from: 0, to: 999 });
const same = (data: Uint8Array): Uint8Array => data;
const alone = (data: Uint8Array): Uint8Array[] => [data];

/** `entry-<ppp>-<seq>`: kazoo's Queue and LockingQueue; lower priorities first. @internal */
export const kazooQueue: QueueLayout = {
  prefixOf: (priority) => `entry-${String(priority).padStart(3, "0")}-`,
  isItem: (name) => /^entry-\d{3}-\d{10}$/.test(name),
  encode: same,
  decode: alone,
};

/** `qn-<seq>`: ZooKeeper's own recipe in Java and C, Curator's SimpleDistributedQueue. @internal */
export const zookeeperQueue: QueueLayout = {
  prefixOf: () => "qn-",
  isItem: (name) => /^qn-\d{10}$/.test(name),
  encode: same,
  decode: alone,
};

/** `queue-<seq>`: Curator's DistributedQueue. @internal */
export const curatorQueue: QueueLayout = {
  prefixOf: () => "queue-",
  isItem: (name) => /^queue-\d{10}$/.test(name),
  encode: encodeItem,
  decode: decodeItems,
};

/**
 * `queue-<s><8 hex><seq>`: Curator's DistributedPriorityQueue; s is 0 for negative priorities and 1 for others.
 * @internal
 */
export const curatorPriorityQueue: QueueLayout = {
  prefixOf: (priority) => `queue-${curatorPriority(priority)}`,
  isItem: (name) => /^queue-[01][0-9A-F]{8}\d{10}$/.test(name),
  encode: encodeItem,
  decode: decodeItems,
};

function curatorPriority(priority: number): string {
  const hex = (priority >>> 0).toString(16).toUpperCase().padStart(8, "0");
  return `${priority >= 0 ? 1 : 0}${hex}`;
}

const VERSION = 0x0001_0001;
const ITEM = 1;
const END = 2;

/**
 * Encodes Curator's item format (operations 5.3). An int version comes first. Each item is the byte 1, an int length
 * and the data. The byte 2 marks the end.
 */
function encodeItem(data: Uint8Array): Uint8Array {
  const out = new Uint8Array(data.length + 10);
  const view = new DataView(out.buffer);
  view.setInt32(0, VERSION);
  view.setUint8(4, ITEM);
  view.setInt32(5, data.length);
  out.set(data, 9);
  view.setUint8(out.length - 1, END);
  return out;
}

function decodeItems(data: Uint8Array): Uint8Array[] {
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  if (data.length < 5 || view.getInt32(0) !== VERSION) throw malformed(data);
  const items: Uint8Array[] = [];
  let at = 4;
  while (view.getUint8(at) === ITEM) {
    if (at + 5 >= data.length) throw malformed(data);
    const length = view.getInt32(at + 1);
    const end = at + 5 + length;
    if (length < 0 || end >= data.length) throw malformed(data);
    items.push(data.slice(at + 5, end));
    at = end;
  }
  if (view.getUint8(at) !== END) throw malformed(data);
  return items;
}

function malformed(data: Uint8Array): MisuseError {
  const start = [...data.slice(0, 8)].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
  return new MisuseError(
    `an item of ${data.length} bytes (${start} …) is not in the format of Curator's queues`,
  );
}

/** Converts an item to bytes, encoding a string as UTF-8. @internal */
export function itemBytes(data: Uint8Array | string): Uint8Array {
  return typeof data === "string" ? utf8(data) : data;
}
