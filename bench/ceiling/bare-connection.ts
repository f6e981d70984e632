import { writeSync } from "node:fs";
import { Socket, type SocketConstructorOpts } from "node:net";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { DATA_BYTES, dataPath, WATCHED_PATH } from "../load/bench-tree.ts";
import { MULTI_OPS } from "../load/plans.ts";
import { HEADER, LENGTH, MULTI_HEADER, STAT } from "../load/templates.ts";
import { DATA_CHANGED } from "../load/watchers.ts";
import type { GroupCommit } from "./group-commit.ts";

/** Offsets in a request's frame, and in a reply's. */
const RequestAt = { xid: 4, type: 8, pathLength: 12, path: 16, timeout: 16 };
const ReplyAt = { xid: 4, zxidHigh: 8, zxidLow: 12, err: 16, body: 20, timeout: 8 };
const CONNECT_RESPONSE_BYTES = 37;
const NUMBER_IN_PATH = dataPath(0).length - 1;
const DIGIT_ZERO = 0x30;

const EVENT = Buffer.alloc(ReplyAt.body + 3 * LENGTH + WATCHED_PATH.length);
EVENT.writeInt32BE(EVENT.length - LENGTH);
EVENT.writeInt32BE(Xid.notification, ReplyAt.xid);
EVENT.writeInt32BE(DATA_CHANGED, ReplyAt.body);

// All connections share these, because each read is answered before the next one begins.
const input = Buffer.alloc(256 * 1024);
const output = Buffer.alloc(4 * 1024 * 1024);
let outputEnd = 0;
let zxid = 0;
const watchers: BareConnection[] = [];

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

/** The handle of an accepted connection, as Node.js has it internally. */
export interface TcpHandle {
  readonly fd: number;
  setNoDelay(isOn: boolean): void;
}

/**
 * Does the least that the load generator accepts: it cuts frames and sends replies of the right length. It has no tree
 * and checks nothing. A write, and the start and end of a session, are answered only after they are on the disk.
 */
export class BareConnection {
  readonly #socket: Socket;
  readonly #fd: number;
  readonly #log: GroupCommit;
  #partialFrame: Buffer | undefined;
  #heldReplies = 0;
  #hasSession = false;
  #isClosing = false;

  constructor(handle: TcpHandle, log: GroupCommit) {
    handle.setNoDelay(true);
    this.#fd = handle.fd;
    this.#log = log;
    const onread = { buffer: input, callback: (count: number) => this.#read(count) };
    this.#socket = new Socket({ handle, onread } as unknown as SocketConstructorOpts);
    this.#socket.on("error", () => {});
  }

  #read(count: number): void {
    const partial = this.#partialFrame;
    const bytes = partial === undefined ? input : Buffer.concat([partial, input.subarray(0, count)]);
    const filled = count + (partial?.length ?? 0);
    const zxidBefore = zxid;
    let at = 0;
    outputEnd = 0;
    while (at + LENGTH <= filled) {
      const end = at + LENGTH + bytes.readInt32BE(at);
      if (end > filled) break;
      if (this.#hasSession && bytes.readInt32BE(at + RequestAt.type) === OpCode.getData)
        this.#get(bytes, at, end);
      else this.#write(bytes, at, end);
      at = end;
    }
    this.#partialFrame = at < filled ? Buffer.from(bytes.subarray(at, filled)) : undefined;
    if (zxid === zxidBefore && this.#heldReplies === 0) this.#send(output, outputEnd);
    else this.#sendWhenDurable(Buffer.from(output.subarray(0, outputEnd)));
  }

  #get(bytes: Buffer, at: number, end: number): void {
    const isWatching = bytes[end - 1] === 1;
    const replyAt = reply(
      bytes.readInt32BE(at + RequestAt.xid),
      LENGTH + (isWatching ? 0 : DATA_BYTES) + STAT,
    );
    if (isWatching) {
      watchers.push(this);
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
    if (type !== OpCode.setData || watchers.length === 0) return;
    this.#log.whenDurable(() => {
      for (const watcher of watchers.splice(0)) watcher.#send(EVENT, EVENT.length);
    });
  }

  #sendWhenDurable(replies: Buffer): void {
    this.#heldReplies++;
    this.#log.whenDurable(() => {
      this.#send(replies, replies.length);
      if (--this.#heldReplies === 0 && this.#isClosing) this.#socket.destroy();
    });
  }

  /** Writing to the descriptor is the cheapest way to send. The stream takes whatever the kernel has no room for. */
  #send(bytes: Buffer, length: number): void {
    if (this.#socket.destroyed) return;
    let sent = 0;
    try {
      if (this.#socket.writableLength === 0) sent = writeSync(this.#fd, bytes, 0, length);
    } catch {
      // The stream tries again below, and closes the connection if the error is final.
    }
    if (sent < length) this.#socket.write(Buffer.from(bytes.subarray(sent, length)));
  }
}
