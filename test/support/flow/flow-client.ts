import type { TcpSocket } from "../../../sim/virtual/tcp/tcp-socket.ts";
import type { NetLinkHandler } from "../../../src/base/ports.ts";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { Xid } from "../../../src/protocol/opcode.ts";
import { int } from "../../../src/protocol/record.ts";
import { frame } from "../clients/wire-client.ts";
import { connectPayload, encode } from "../core/core-harness.ts";
import { ping, type WireRequest } from "../wire/requests.ts";

export const TIMEOUT_MS = 3000;

/** A client that sends its handshake, and then only what the test tells it to. */
export class FlowClient implements NetLinkHandler {
  readonly socket: TcpSocket;
  /** The xids of the requests and of the successful replies, without pings. */
  readonly requests: number[] = [];
  readonly replies: number[] = [];
  pings = 0;
  pingReplies = 0;
  /** When the last byte arrived. */
  heardMs = 0;
  isClosed = false;
  readonly #frames = new FrameReader();

  constructor(socket: TcpSocket) {
    this.socket = socket;
    socket.write(frame(connectPayload({ timeoutMs: TIMEOUT_MS })));
  }

  send({ op, body }: WireRequest, count = 1): void {
    const frames = Array.from({ length: count }, () => {
      const xid = this.requests.push(this.requests.length + 1);
      return frame(Buffer.concat([encode(int, xid, int, op), body]));
    });
    this.socket.write(Buffer.concat(frames));
  }

  /** Like kazoo, reads nothing until the kernel has taken the requests that were sent so far. */
  blockOnWrite(): void {
    this.socket.pause();
    this.socket.whenDrained(() => this.socket.resume());
  }

  ping(): void {
    this.pings++;
    this.socket.write(frame(encode(int, Xid.ping, int, ping.op)));
  }

  keepPinging(): void {
    this.ping();
    this.socket.process.after(TIMEOUT_MS / 3, () => this.keepPinging());
  }

  /** Pings as the C client does. */
  pingWhileIdle(): void {
    if (this.replies.length === this.requests.length) this.ping();
    this.socket.process.after(TIMEOUT_MS / 8, () => this.pingWhileIdle());
  }

  received(bytes: Uint8Array): void {
    this.heardMs = this.socket.process.now().elapsedMs;
    this.#frames.push(bytes);
    for (let reply = this.#frames.next(); reply !== undefined; reply = this.#frames.next()) {
      const xid = reply.readInt32BE(0);
      if (xid === Xid.ping) this.pingReplies++;
      else if (xid > 0 && reply.readInt32BE(12) === 0) this.replies.push(xid);
    }
  }

  closed(): void {
    this.isClosed = true;
  }
}
