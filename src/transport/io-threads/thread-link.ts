import type { Buffer } from "node:buffer";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import { Channel, type ChannelPorts, Command, decode, Report } from "./channel.ts";
import { type RemoteContext, RemoteSocket } from "./remote-socket.ts";
import { SentBodies } from "./stored-bodies.ts";

/** A thread that is merely busy reports something within this many checks. */
const SILENT_CHECKS_MAX = 2;

/** The main thread's end of the channel to one I/O thread: its open sockets, and how far it has read them. */
export class ThreadLink implements RemoteContext {
  readonly channel: Channel;
  readonly bodies: SentBodies;
  readonly budget: RemoteContext["budget"];
  readonly soon: RemoteContext["soon"];
  readonly sockets: Map<number, RemoteSocket> = new Map();
  /** The calls of {@link check} that have found its probe unanswered. A pause of the whole process adds only one. */
  missedChecks = 0;
  /** Those of them since the thread's last report of any kind. */
  silentChecks = 0;
  readonly #probes = new Fifo<() => void>();
  #isProbing = false;
  /** All that had reached the sockets at this time has been delivered. */
  #readUntilMs: number | undefined;

  constructor(ports: ChannelPorts, budget: RemoteContext["budget"]) {
    this.channel = new Channel(ports);
    this.bodies = new SentBodies(this.channel);
    this.budget = budget;
    this.soon = ports.soon;
  }

  get isStalled(): boolean {
    return this.silentChecks >= SILENT_CHECKS_MAX;
  }

  /** Returns the stand-in for a socket that the thread relays under this id. */
  open(id: number, remotePort: number | undefined, isEncrypted: boolean): RemoteSocket {
    invariant(!this.sockets.has(id), "two sockets have the same id");
    const socket = new RemoteSocket(id, remotePort, isEncrypted, this);
    this.sockets.set(id, socket);
    return socket;
  }

  /** Calls back when all that has reached the thread's sockets by now has been reported. */
  afterReads(callback: () => void): void {
    this.#probes.push(callback);
    this.channel.send(Command.probe, 0);
  }

  /**
   * Call it every `intervalMs`. While the thread lags, its sockets report that pings may be unread.
   * @returns false if the thread has stalled and a close is overdue, which only the end of the process can perform
   */
  check(nowMs: number, intervalMs: number): boolean {
    this.bodies.trim();
    const unreadMs = nowMs - (this.#readUntilMs ??= nowMs);
    let isCloseOverdue = false;
    if (unreadMs >= 2 * intervalMs)
      for (const socket of this.sockets.values()) if (socket.onUnread(unreadMs)) isCloseOverdue = true;
    if (this.#isProbing) {
      this.missedChecks++;
      this.silentChecks++;
      return !(this.isStalled && isCloseOverdue);
    }
    this.#isProbing = true;
    this.afterReads(() => {
      this.#isProbing = false;
      this.missedChecks = 0;
      this.#readUntilMs = nowMs;
    });
    return true;
  }

  /** Takes a report about the open sockets. */
  handle(kind: number, id: number, payload: Buffer): void {
    this.silentChecks = 0;
    if (kind === Report.probed) {
      this.#probes.shift()!();
      return;
    }
    const socket = this.sockets.get(id);
    invariant(socket !== undefined, "a thread reports on a socket that is not open");
    if (kind === Report.received) socket.received(payload);
    else if (kind === Report.ended) socket.received(null);
    else if (kind === Report.written) socket.written(decode(payload));
    else {
      invariant(kind === Report.closed, "a thread has sent an unknown report");
      this.sockets.delete(id);
      socket.closed(payload.toString());
    }
  }
}
