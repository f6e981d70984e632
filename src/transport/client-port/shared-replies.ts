import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";

const LENGTH_BYTES = 4;
/** The length, xid, zxid and error code of a reply, which differ between clients. */
const HEAD_BYTES = 20;
/** The reply to a read ends with a Stat, which tells znodes of the same size apart. */
const STAT_BYTES = 68;

/** The body of a large reply that waits for one or more plain connections. */
export interface SharedReply {
  readonly key: string;
  readonly body: Uint8Array;
  users: number;
  /** Cleared if a socket may go on reading the body after its release. */
  isReusable: boolean;
  /** Returns the body's memory to its owner. */
  reuse?: () => void;
}

/**
 * Lets plain connections send equal replies from the memory of the first that had to wait. A value that thousands of
 * watchers read then takes its own size, however slowly they read, and a reply with one reader is not copied.
 */
export class SharedReplies {
  /** How much more memory the present outputs would take without sharing. */
  savedBytes = 0;
  /** The newest reply of each key. */
  readonly #byKey = new Map<string, SharedReply>();

  /** Returns a waiting reply with the same body, if there is one. */
  find(body: Uint8Array): SharedReply | undefined {
    const known = this.#byKey.get(keyOf(body));
    return known !== undefined && Buffer.compare(known.body, body) === 0 ? known : undefined;
  }

  /** Offers a body to later outputs. The caller is its first user, and must not change it before {@link whenUnused}. */
  offer(body: Uint8Array): SharedReply {
    const reply = { key: keyOf(body), body, users: 1, isReusable: true };
    this.#byKey.set(reply.key, reply);
    return reply;
  }

  use(reply: SharedReply): SharedReply {
    invariant(reply.users++ > 0, "a released reply is shared again");
    this.savedBytes += reply.body.length;
    return reply;
  }

  release(reply: SharedReply): void {
    // Its memory would be reused too early, and could then carry the bytes of one client to another.
    invariant(reply.users > 0, "a shared reply is released twice");
    if (--reply.users > 0) this.savedBytes -= reply.body.length;
    else {
      if (this.#byKey.get(reply.key) === reply) this.#byKey.delete(reply.key);
      if (reply.isReusable) reply.reuse?.();
    }
  }

  /** Calls back when the memory of an offered body may be reused, which may be now, or never. */
  whenUnused(reply: SharedReply, reuse: () => void): void {
    if (reply.users > 0) reply.reuse = reuse;
    else if (reply.isReusable) reuse();
  }
}

/** Equal outputs have the same key, and different replies rarely do. */
export function keyOf(bytes: Uint8Array): string {
  return `${bytes.length} ${Buffer.from(bytes.subarray(-STAT_BYTES)).toString("latin1")}`;
}

/** The offsets of the body of the frame that takes more than half of `frames`. They are equal if there is none. */
export function mainBodyOf(frames: Uint8Array): readonly [start: number, end: number] {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
  for (let at = 0; at + HEAD_BYTES < frames.length / 2;) {
    const end = at + LENGTH_BYTES + view.getUint32(at);
    if (end - at > frames.length / 2 && end <= frames.length) return [at + HEAD_BYTES, end];
    at = end;
  }
  return [0, 0];
}
