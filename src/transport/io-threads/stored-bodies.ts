// A large reply that many clients get crosses to each thread once. Both sides keep the latest bodies in the same slots.
import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";
import { FRAME_HEADER_BYTES } from "../../protocol/frame.ts";
import { UNCOUNTED_BYTES_MAX } from "../client-port/backlog-budget.ts";
import { SLICE_BYTES } from "../client-port/output-copies.ts";
import { type Channel, Command } from "./channel.ts";

/** Comparing a smaller body would cost more than sending it. */
export const STORED_BYTES_MIN: number = 2 * 1024;
/** A thread must share every body that counts only once. Its copy lacks the first slice. */
export const SHARED_COPY_BYTES_MIN: number = UNCOUNTED_BYTES_MAX - SLICE_BYTES;
/** The length and the header of a reply, which differ between clients. */
const HEAD_BYTES = 20;
/** The most bytes before and after a stored body, such as its header and a watch event. */
const MARGIN_BYTES = 512;
const SLOTS = 4;
/** Slots of this size fit into the memory that is reserved for a thread. No limit counts larger ones. */
const IDLE_BYTES_MAX = 2 * 1024 * 1024;
/** The payload of `writeStored` begins with the slot and the number of bytes before the body. */
const REFERENCE_BYTES = 3;

/** A body that a thread has stored, and the number of sockets for which it is pending. */
export interface StoredBody {
  readonly length: number;
  users: number;
}

/** The main thread's side. */
export class SentBodies {
  readonly #channel: Channel;
  readonly #slots: { readonly copy: Buffer; body: StoredBody; usedAt: number }[] = [];
  #uses = 0;
  #usesAtTrim = 0;

  constructor(channel: Channel) {
    this.#channel = channel;
  }

  /** Sends whole frames to a socket. Returns their stored body, if they consist mostly of one large frame. */
  write(id: number, frames: Uint8Array): StoredBody | undefined {
    const range = frames.length < STORED_BYTES_MIN ? undefined : bodyRangeOf(frames);
    if (range === undefined) return void this.#channel.send(Command.write, id, frames);
    const [start, end] = range;
    const index = this.#slotOf(frames.subarray(start, end));
    const reference = Buffer.of(index, start & 0xff, start >> 8);
    this.#channel.send(
      Command.writeStored,
      id,
      Buffer.concat([reference, frames.subarray(0, start), frames.subarray(end)]),
    );
    const slot = this.#slots[index]!;
    slot.usedAt = ++this.#uses;
    // The thread shares only its newest copy of each length, so the next use of the others takes memory again.
    const { length } = slot.body;
    for (const other of this.#slots)
      if (other !== slot && other.body.length === length) other.body = { length, users: 0 };
    return slot.body;
  }

  #slotOf(bytes: Uint8Array): number {
    const slots = this.#slots;
    const { length } = bytes;
    const known = slots.findIndex(
      ({ copy, body }) => body.length === length && copy.compare(bytes, 0, length, 0, length) === 0,
    );
    if (known >= 0) return known;
    const oldest = Math.min(...slots.map(({ usedAt }) => usedAt));
    const index = slots.length < SLOTS ? slots.length : slots.findIndex(({ usedAt }) => usedAt === oldest);
    const copy = withRoom(slots[index]?.copy, length);
    copy.set(bytes);
    slots[index] = { copy, body: { length, users: 0 }, usedAt: 0 };
    this.#channel.send(Command.store, index, bytes);
    return index;
  }

  /** Frees the slots on both sides, if all of them or a very large one were not used since the previous call. */
  trim(): void {
    const idle = this.#slots.filter(({ usedAt }) => usedAt <= this.#usesAtTrim);
    if (idle.length === this.#slots.length || idle.some(({ copy }) => copy.length > IDLE_BYTES_MAX))
      for (const index of this.#slots.splice(0).keys()) this.#channel.send(Command.store, index);
    this.#usesAtTrim = this.#uses;
  }
}

/** The I/O thread's side. */
export class ReceivedBodies {
  readonly #slots = new Map<number, { readonly memory: Buffer; readonly length: number }>();

  store(index: number, body: Buffer): void {
    if (body.length === 0) {
      this.#slots.delete(index);
      return;
    }
    const memory = withRoom(this.#slots.get(index)?.memory, body.length + 2 * MARGIN_BYTES);
    memory.set(body, MARGIN_BYTES);
    this.#slots.set(index, { memory, length: body.length });
  }

  /** Returns the frames that a `writeStored` stands for. The next call of either method overwrites them. */
  framesOf(payload: Buffer): Buffer {
    const slot = this.#slots.get(payload[0]!);
    invariant(slot !== undefined, "a body is written that was not stored");
    const before = payload.subarray(REFERENCE_BYTES, REFERENCE_BYTES + payload.readUInt16LE(1));
    const after = payload.subarray(REFERENCE_BYTES + before.length);
    const start = MARGIN_BYTES - before.length;
    const end = MARGIN_BYTES + slot.length;
    slot.memory.set(before, start);
    slot.memory.set(after, end);
    return slot.memory.subarray(start, end + after.length);
  }
}

/** Cuts before and after each large frame. Its neighbours differ between clients, and would prevent a shared copy. */
export function splitAtLargeFrames(frames: Uint8Array): Uint8Array[] {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
  const parts: Uint8Array[] = [];
  let start = 0;
  for (let at = 0; at + UNCOUNTED_BYTES_MAX < frames.length;) {
    const end = at + FRAME_HEADER_BYTES + view.getUint32(at);
    if (end - at > UNCOUNTED_BYTES_MAX) {
      parts.push(frames.subarray(start, at), frames.subarray(at, end));
      start = end;
    }
    at = end;
  }
  return [...parts, frames.subarray(start)].filter(({ length }) => length > 0);
}

function bodyRangeOf(frames: Uint8Array): readonly [start: number, end: number] | undefined {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
  for (let at = 0; at + HEAD_BYTES <= MARGIN_BYTES;) {
    const end = at + FRAME_HEADER_BYTES + view.getUint32(at);
    if (end >= frames.length - MARGIN_BYTES) return end <= frames.length ? [at + HEAD_BYTES, end] : undefined;
    at = end;
  }
  return undefined;
}

/** Reuses memory of a similar size, because garbage outside the heap causes full collections. */
function withRoom(memory: Buffer | undefined, bytes: number): Buffer {
  return memory !== undefined && memory.length >= bytes && memory.length <= 4 * bytes
    ? memory
    : Buffer.alloc(bytes);
}
