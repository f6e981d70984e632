import { Buffer } from "node:buffer";
import type { NetLink, NetLinkHandler, Network } from "../../src/base/ports.ts";
import { FrameReader } from "../../src/protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import {
  type ConnectRequest,
  CreateRequest,
  ReplyHeader,
  SetDataRequest,
} from "../../src/protocol/records/proto.ts";
import type { VirtualClock } from "../virtual/virtual-clock.ts";
import type { VirtualNetwork } from "../virtual/virtual-network.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT, type World } from "../world.ts";

/** The mean of the Java client's random delay before a connection attempt. A constant keeps two runs comparable. */
export const RECONNECT_DELAY_MS = 500;
const WRITE_INTERVAL_MS = 400;

interface Surroundings {
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly world: World;
}

export interface TimedClientOptions {
  readonly name: string;
  /** The servers, in the order in which the client tries them. */
  readonly hosts: readonly string[];
  readonly timeoutMs: number;
  /** A writer has one write in flight at a time. Any other client only pings. */
  readonly isWriter: boolean;
  /** The ephemeral znode that it creates when it connects. */
  readonly lock?: string;
}

/** What one client has experienced. */
export interface ClientOutcome extends Omit<TimedClientOptions, "hosts"> {
  readonly isExpired: boolean;
  /** The longest time without a connection. Curator abandons a session when this reaches the timeout. */
  readonly disconnectedMs: number;
  /** For a writer, the longest time without an acknowledged write. */
  readonly outageMs: number;
}

/** A client with the timeouts of Apache's Java client, which measures its own outages. */
export class TimedClient {
  readonly #options: TimedClientOptions;
  readonly #cluster: Surroundings;
  readonly #network: Network;
  readonly #process: VirtualProcess;
  #session: Pick<ConnectRequest, "sessionId" | "passwd"> = {
    sessionId: Int64.ZERO,
    passwd: new Uint8Array(16),
  };
  #lastZxidSeen = 0;
  #xid = 0;
  #attempts = 0;
  #link: NetLink | undefined;
  #state: "connecting" | "connected" | "expired" = "connecting";
  #cancelTimeout = (): void => {};
  #cancelSend = (): void => {};
  #disconnectedAtMs: number | undefined;
  #repliedAtMs: number;
  #disconnectedMs = 0;
  #outageMs = 0;

  constructor(cluster: Surroundings, options: TimedClientOptions) {
    const { clock, network } = cluster;
    this.#options = options;
    this.#cluster = cluster;
    this.#process = new VirtualProcess(clock, new VirtualClocks(clock));
    this.#network = network.attach(options.name, this.#process);
    this.#repliedAtMs = this.#nowMs;
    this.#connect();
  }

  get outcome(): ClientOutcome {
    const { name, timeoutMs, isWriter } = this.#options;
    return {
      name,
      timeoutMs,
      isWriter,
      isExpired: this.#state === "expired",
      disconnectedMs: Math.max(this.#disconnectedMs, this.#nowMs - (this.#disconnectedAtMs ?? this.#nowMs)),
      outageMs: isWriter ? Math.max(this.#outageMs, this.#nowMs - this.#repliedAtMs) : 0,
    };
  }

  /** Whether the session has expired, or is connected. A writer must also have written after `sinceMs`. */
  hasSettled(sinceMs: number): boolean {
    if (this.#state !== "connected") return this.#state === "expired";
    return !this.#options.isWriter || this.#repliedAtMs > sinceMs;
  }

  /** Falls silent without closing its connection, as when its machine loses power. */
  kill(): void {
    this.#cancelTimeout();
    this.#cancelSend();
    this.#process.kill();
    this.#cluster.world.see({ kind: "state", client: this.#options.name, state: "closed" });
  }

  get #nowMs(): number {
    return Math.round(this.#cluster.clock.now().elapsedMs);
  }

  #connect(): void {
    if (this.#process.isDead) return;
    const { hosts, name, timeoutMs } = this.#options;
    const to = { host: hosts[this.#attempts++ % hosts.length]!, port: CLIENT_PORT };
    this.#cluster.world.clientDialled(name);
    this.#network.dial(
      { to, timeoutMs: Math.floor(timeoutMs / hosts.length) },
      (link) => this.#opened(link),
      () => this.#reconnect(),
    );
  }

  #opened(link: NetLink): NetLinkHandler {
    const { hosts, timeoutMs: timeOut } = this.#options;
    const frames = new FrameReader(0xffff);
    const request = { protocolVersion: 0, lastZxidSeen: this.#lastZxidSeen, timeOut, readOnly: false };
    this.#link = link;
    this.#send(encodeConnectRequest({ ...request, ...this.#session }));
    this.#expectWithin(timeOut / hosts.length);
    return {
      received: (bytes) => {
        frames.push(bytes);
        for (let frame = frames.next(); frame !== undefined && link === this.#link; frame = frames.next()) {
          this.#expectWithin((timeOut * 2) / 3);
          if (this.#state === "connected") this.#replied(frame);
          else this.#connected(frame);
        }
      },
      closed: () => {
        if (link === this.#link) this.#reconnect();
      },
    };
  }

  #connected(frame: Uint8Array): void {
    const { sessionId, passwd, timeOut } = decodeConnectResponse(frame).record;
    const { name: client, isWriter, timeoutMs } = this.#options;
    this.#disconnectedMs = this.outcome.disconnectedMs;
    this.#disconnectedAtMs = undefined;
    if (timeOut <= 0) {
      this.#state = "expired";
      this.#close();
      return;
    }
    this.#state = "connected";
    this.#session = { sessionId, passwd: Uint8Array.from(passwd!) };
    this.#cluster.world.see({ kind: "session", client, session: sessionId.key });
    this.#cluster.world.see({ kind: "state", client, state: "connected" });
    this.#sendAfter(isWriter ? 0 : timeoutMs / 3, isWriter);
    if (this.#options.lock !== undefined) this.#createEphemeral(this.#options.lock);
  }

  #createEphemeral(path: string): void {
    const writer = new JuteWriter(64);
    writer.writeInt(++this.#xid);
    writer.writeInt(OpCode.create);
    CreateRequest.write(writer, {
      path,
      data: null,
      acl: [{ perms: 31, id: { scheme: "world", id: "anyone" } }],
      flags: 1,
    });
    this.#send(writer.bytes());
  }

  #replied(frame: Uint8Array): void {
    const { xid, zxid, err } = ReplyHeader.read(new JuteReader(frame));
    if (xid === Xid.ping || !this.#options.isWriter) return;
    this.#lastZxidSeen = zxid;
    this.#sendAfter(WRITE_INTERVAL_MS, true);
    if (err !== 0) return;
    this.#outageMs = this.outcome.outageMs;
    this.#repliedAtMs = this.#nowMs;
  }

  #sendAfter(delayMs: number, isWrite: boolean): void {
    this.#cancelSend();
    this.#cancelSend = this.#cluster.clock.after(delayMs, () => {
      const writer = new JuteWriter(32);
      writer.writeInt(isWrite ? ++this.#xid : Xid.ping);
      writer.writeInt(isWrite ? OpCode.setData : OpCode.ping);
      if (isWrite) SetDataRequest.write(writer, { path: "/", data: null, version: -1 });
      this.#send(writer.bytes());
      this.#sendAfter(this.#options.timeoutMs / 3, false);
    });
  }

  #send(payload: Uint8Array): void {
    const frame = Buffer.allocUnsafe(4 + payload.length);
    frame.set(payload, frame.writeInt32BE(payload.length));
    this.#link!.write(frame);
  }

  #expectWithin(ms: number): void {
    this.#cancelTimeout();
    this.#cancelTimeout = this.#cluster.clock.after(ms, () => this.#reconnect());
  }

  #reconnect(): void {
    this.#close();
    this.#state = "connecting";
    this.#disconnectedAtMs ??= this.#nowMs;
    this.#cluster.world.see({ kind: "state", client: this.#options.name, state: "suspended" });
    this.#cluster.clock.after(RECONNECT_DELAY_MS, () => this.#connect());
  }

  #close(): void {
    this.#cancelTimeout();
    this.#cancelSend();
    this.#link?.close();
    this.#link = undefined;
  }
}
