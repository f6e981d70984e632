import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { DATA_BYTES, dataPath, WATCHED_PATH } from "../load/bench-tree.ts";
import { FrameSplitter } from "../load/frame-splitter.ts";
import { HandleSocket, type TcpHandle } from "../load/handle-socket.ts";
import { MULTI_OPS } from "../load/plans.ts";
import { HEADER, LENGTH, MULTI_HEADER, STAT } from "../load/templates.ts";
import { DATA_CHANGED } from "../load/watchers.ts";
import { noteAccept } from "./after-accepts.ts";
import type { BareLog } from "./group-commit.ts";

/** Offsets in request and reply frames. */
const RequestAt = { xid: 4, type: 8, pathLength: 12, path: 16, timeout: 16 };
const ReplyAt = { xid: 4, zxidHigh: 8, zxidLow: 12, err: 16, body: 20, timeout: 8 };
const CONNECT_RESPONSE_BYTES = 37;
const NUMBER_IN_PATH = dataPath(0).length - 1;
const DIGIT_ZERO = 0x30;

const EVENT = Buffer.alloc(ReplyAt.body + 3 * LENGTH + WATCHED_PATH.length);
EVENT.writeInt32BE(EVENT.length - LENGTH);
EVENT.writeInt32BE(Xid.notification, ReplyAt.xid);
EVENT.writeInt32BE(DATA_CHANGED, ReplyAt.body);

// All connections share this, because each read is answered before the next one begins.
const output = Buffer.alloc(4 * 1024 * 1024);
let outputEnd = 0;
let zxid = 0;
const watchers: HandleSocket[] = [];

/** Appends a reply whose body is whatever the buffer holds. Returns where its frame begins. */
function reply(xid: number, bodyBytes: number): number {
  const at = outputEnd;
  output.writeInt32BE(HEADER + bodyBytes, at);
  output.writeInt32BE(xid, at + ReplyAt.xid);
  output.writeInt32BE(0, at + ReplyAt.zxidHigh);
  output.writeUInt32BE(zxid, at + ReplyAt.zxidLow);
  output.writeInt32BE(0, at + ReplyAt.err);
  outputEnd += ReplyAt.body + bodyBytes;
  return at;
}

function writeReplyBytes(type: number, bytes: Buffer, at: number): number {
  if (type === OpCode.setData) return STAT;
  if (type === OpCode.create) return LENGTH + bytes.readInt32BE(at + RequestAt.pathLength);
  return type === OpCode.multi ? MULTI_OPS * (MULTI_HEADER + STAT) + MULTI_HEADER : 0;
}

/** Whether the request at `at` triggers watches. While the load watches a znode, it sets no other. */
export function firesWatches(bytes: Buffer, at: number): boolean {
  return watchers.length > 0 && bytes.readInt32BE(at + RequestAt.type) === OpCode.setData;
}

/** Sends the event to all watchers of this process. */
export function fireWatches(): void {
  for (const watcher of watchers.splice(0)) watcher.write(EVENT);
}

/**
 * Does the minimum that the load generator accepts: it splits frames and sends replies of the right length. It has no
 * tree and validates nothing. Writes, session creation and session close are acknowledged only once they are on disk.
 */
export class BareConnection {
  readonly #socket: HandleSocket;
  readonly #log: BareLog;
  readonly #frames = new FrameSplitter((bytes, at, end) => {
    if (this.#hasSession && bytes.readInt32BE(at + RequestAt.type) === OpCode.getData)
      this.#get(bytes, at, end);
    else this.#write(bytes, at, end);
  });
  #heldReplies = 0;
  #hasSession = false;
  #isClosing = false;

  constructor(handle: TcpHandle, log: BareLog) {
    noteAccept();
    this.#log = log;
    this.#socket = new HandleSocket(handle, {
      received: (bytes, count) => this.#read(bytes, count),
      closed() {},
    });
  }

  #read(bytes: Buffer, count: number): void {
    const zxidBefore = zxid;
    outputEnd = 0;
    this.#frames.push(bytes, count);
    if (zxid === zxidBefore && this.#heldReplies === 0) this.#socket.write(output, outputEnd);
    else this.#sendWhenDurable(Buffer.from(output.subarray(0, outputEnd)));
  }

  #get(bytes: Buffer, at: number, end: number): void {
    const isWatching = bytes[end - 1] === 1;
    const replyAt = reply(
      bytes.readInt32BE(at + RequestAt.xid),
      LENGTH + (isWatching ? 0 : DATA_BYTES) + STAT,
    );
    if (isWatching) {
      watchers.push(this.#socket);
      return;
    }
    let tag = 0;
    for (let i = at + RequestAt.path + NUMBER_IN_PATH; i < end - 1; i++)
      tag = tag * 10 + bytes[i]! - DIGIT_ZERO;
    output.writeInt32BE(tag, replyAt + ReplyAt.body + LENGTH);
  }

  #write(bytes: Buffer, at: number, end: number): void {
    zxid++;
    this.#log.append(bytes.subarray(at, end));
    if (!this.#hasSession) {
      this.#hasSession = true;
      const replyAt = reply(0, CONNECT_RESPONSE_BYTES - HEADER);
      output.writeInt32BE(bytes.readInt32BE(at + RequestAt.timeout), replyAt + ReplyAt.timeout);
      return;
    }
    const type = bytes.readInt32BE(at + RequestAt.type);
    reply(bytes.readInt32BE(at + RequestAt.xid), writeReplyBytes(type, bytes, at));
    this.#isClosing = type === OpCode.closeSession;
    if (firesWatches(bytes, at)) this.#log.whenDurable(fireWatches);
  }

  #sendWhenDurable(replies: Buffer): void {
    this.#heldReplies++;
    this.#log.whenDurable(() => {
      this.#socket.write(replies);
      if (--this.#heldReplies === 0 && this.#isClosing) this.#socket.destroy();
    });
  }
}
