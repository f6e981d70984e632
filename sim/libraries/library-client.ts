import type { NetLinkHandler, Network } from "../../src/base/ports.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import { FrameReader } from "../../src/protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import type { RecordCodec } from "../../src/protocol/record.ts";
import { ReplyHeader, SetWatches, WatcherEvent } from "../../src/protocol/records/proto.ts";
import { ZXID_ZERO, type Zxid } from "../../src/protocol/zxid.ts";
import type { FeatureContext } from "../features/feature.ts";
import type { TcpLimits } from "../virtual/tcp/tcp-endpoint.ts";
import type { TcpSocket } from "../virtual/tcp/tcp-socket.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT } from "../world.ts";
import type { Library } from "./library.ts";

/** The Java client's second, scaled like the simulator's `tickTime`. */
export const RECONNECT_DELAY_MS_MAX = 100;
/** kazoo waits up to this long for further bytes before it misses a ping. */
const LOST_PING_SILENCE_MS = 400;
const NO_SESSION = { sessionId: Int64.ZERO, passwd: new Uint8Array(16) };

export interface LibraryClientOptions {
  readonly name: string;
  readonly library: Library;
  /** The servers, in the order in which the client tries them. */
  readonly hosts: readonly string[];
  readonly timeoutMs: number;
  readonly limits: TcpLimits;
}

/** Receives a reply. It is not called if the connection is lost first. */
type OnReply = (header: ReplyHeader, body: JuteReader) => void;

interface Call {
  readonly xid: number;
  readonly frame: Uint8Array;
  readonly replied: OnReply;
}

/** The session of another project's client library. After an expiry it opens a new one, as Curator and kazoo do. */
export class LibraryClient {
  readonly options: LibraryClientOptions;
  readonly process: VirtualProcess;
  /** The paths of its data watches. */
  readonly watches = new Set<string>();
  isConnected = false;
  socket: TcpSocket | undefined;
  onConnected = (): void => {};
  readonly #context: FeatureContext;
  readonly #network: Network;
  #session = NO_SESSION;
  #lastZxid: Zxid = ZXID_ZERO;
  /** Never restarts, unlike kazoo's, because the checkers identify a request by it. */
  #xid = 0;
  #attempts = 0;
  #queued: Call[] = [];
  #outstanding: Call[] = [];
  /** The previous connection, if requests have followed its unanswered handshake. */
  #abandoned: { readonly socket: TcpSocket; readonly xids: readonly number[] } | undefined;
  #isPingOutstanding = false;
  #heardAtMs = 0;
  #cancelTimeout = (): void => {};
  #cancelPing = (): void => {};

  constructor(context: FeatureContext, options: LibraryClientOptions) {
    const { clock, network } = context;
    this.options = options;
    this.#context = context;
    this.process = new VirtualProcess(clock, new VirtualClocks(clock));
    this.#network = network.attach(options.name, this.process);
    network.machine(options.name).tcpLimits = options.limits;
    this.#connect();
  }

  get session(): string | undefined {
    return this.#session === NO_SESSION ? undefined : this.#session.sessionId.key;
  }

  get pendingCalls(): number {
    return this.#queued.length + this.#outstanding.length;
  }

  get nextHost(): string {
    const { hosts } = this.options;
    return hosts[this.#attempts % hosts.length]!;
  }

  call<T>(type: number, codec: Pick<RecordCodec<T>, "write">, body: T, replied: OnReply = () => {}): void {
    const xid = ++this.#xid;
    const frame = requestFrame(xid, type, (writer) => codec.write(writer, body));
    if (this.#queued.push({ xid, frame, replied }) === 1) this.process.soon(() => this.#sendQueued());
  }

  /** Closes the session behind the pending calls, whose replies it still expects. */
  close(closed: () => void): void {
    this.#context.world.see({ kind: "state", client: this.options.name, state: "closed" });
    this.call(OpCode.closeSession, { write() {} }, undefined, () => {
      this.socket!.destroy();
      this.process.kill();
      closed();
    });
  }

  /** Closes the connection, fails all calls, and tries the next server. */
  reconnect(reason: string): void {
    const { socket } = this;
    const { name: client, library } = this.options;
    const { world, rng, count, logEvent } = this.#context;
    logEvent(client, `disconnected with ${this.#outstanding.length} requests outstanding: ${reason}`);
    if (socket !== undefined && !this.isConnected && this.#outstanding.length > 0) {
      this.#abandoned = { socket, xids: this.#outstanding.map(({ xid }) => xid) };
      count("handshakes abandoned with requests");
    }
    this.#cancelTimeout();
    this.#cancelPing();
    socket?.destroy();
    this.socket = undefined;
    this.isConnected = this.#isPingOutstanding = false;
    this.#queued = [];
    this.#outstanding = [];
    world.see({ kind: "state", client, state: "suspended" });
    if (!library.restoresWatches) for (const path of this.watches) this.#notify(path);
    this.process.after(1 + rng.below(RECONNECT_DELAY_MS_MAX), () => this.#connect());
  }

  get #handshakeMs(): number {
    const { library, timeoutMs, hosts } = this.options;
    return Math.floor(library.handshakeMs(timeoutMs, hosts.length));
  }

  #connect(): void {
    const to = { host: this.nextHost, port: CLIENT_PORT };
    this.#attempts++;
    this.#context.world.clientDialled(this.options.name);
    this.#network.dial(
      { to, timeoutMs: this.#handshakeMs },
      (socket) => this.#opened(socket as TcpSocket),
      (reason) => this.reconnect(reason),
    );
  }

  #opened(socket: TcpSocket): NetLinkHandler {
    const { name, timeoutMs: timeOut, library } = this.options;
    const frames = new FrameReader(0xfffff);
    this.#context.logEvent(name, `sends its handshake to ${socket.remote}`);
    this.#reportDelayedClose();
    this.socket = socket;
    const request = { protocolVersion: 0, lastZxidSeen: this.#lastZxid, timeOut, readOnly: false };
    socket.write(framed(encodeConnectRequest({ ...request, ...this.#session })));
    if (library.sendsEarly) this.#startSending();
    this.#expectWithin(this.#handshakeMs);
    return {
      received: (bytes) => {
        this.#heardAtMs = this.#context.world.nowMs;
        if (library.pingsAfter === "noTraffic" && this.isConnected) this.#pingLater();
        frames.push(bytes);
        for (let frame = frames.next(); frame && socket === this.socket; frame = frames.next()) {
          if (library.givesUpAfter === "silence") this.#expectWithin(Math.floor((timeOut * 2) / 3));
          else this.#cancelTimeout();
          if (this.isConnected) this.#replied(new JuteReader(frame));
          else this.#connected(frame);
        }
      },
      closed: (reason) => {
        if (socket === this.socket) this.reconnect(reason);
      },
    };
  }

  #reportDelayedClose(): void {
    const { session } = this;
    const abandoned = this.#abandoned;
    this.#abandoned = undefined;
    if (session !== undefined && abandoned?.socket.peer.kernel.hasPeerClosed === false)
      this.#context.world.see({ kind: "closeDelayed", session, xids: abandoned.xids });
  }

  #connected(frame: Uint8Array): void {
    const { sessionId, passwd, timeOut } = decodeConnectResponse(frame).record;
    const { name: client, library } = this.options;
    const { world, logEvent } = this.#context;
    if (timeOut <= 0) {
      this.#session = NO_SESSION;
      this.watches.clear();
      this.reconnect("the session has expired");
      return;
    }
    if (this.#session === NO_SESSION) world.see({ kind: "session", client, session: sessionId.key });
    this.#session = { sessionId, passwd: Uint8Array.from(passwd!) };
    this.isConnected = true;
    logEvent(client, `connected with session ${sessionId.key}`);
    world.see({ kind: "state", client, state: "connected" });
    if (!library.sendsEarly) this.#startSending();
    this.#pingLater();
    this.onConnected();
  }

  #startSending(): void {
    const dataWatches = [...this.watches];
    const body = { relativeZxid: this.#lastZxid, dataWatches, existWatches: [], childWatches: [] };
    if (dataWatches.length > 0)
      this.socket!.write(requestFrame(Xid.setWatches, OpCode.setWatches, (to) => SetWatches.write(to, body)));
    this.#sendQueued();
  }

  #sendQueued(): void {
    const maySend = this.isConnected || this.options.library.sendsEarly;
    if (this.socket === undefined || !maySend || this.#queued.length === 0) return;
    const calls = this.#queued.splice(0);
    this.#outstanding.push(...calls);
    this.socket.write(Buffer.concat(calls.map(({ frame }) => frame)));
    if (this.isConnected) this.#pingLater();
    if (this.options.library.blocksOnWrite && this.socket.writableNeedDrain) this.#blockOnWrite(this.socket);
  }

  /** The client's only thread neither reads nor pings, and gives up if the write does not end. */
  #blockOnWrite(socket: TcpSocket): void {
    this.#context.count("writes that block their client");
    socket.pause();
    this.#cancelPing();
    this.#expectWithin(Math.floor((this.options.timeoutMs * 2) / 3));
    socket.whenDrained(() => {
      socket.resume();
      this.#pingLater();
    });
  }

  #replied(reader: JuteReader): void {
    const header = ReplyHeader.read(reader);
    const { xid, zxid, err } = header;
    if (xid === Xid.ping) this.#isPingOutstanding = false;
    if (xid === Xid.notification) this.#notify(WatcherEvent.read(reader).path!);
    if (xid < 0) return;
    const call = this.#outstanding.shift();
    if (call?.xid !== xid) {
      this.#context.world.fail("request-order", `${this.options.name} gets reply ${xid}, not ${call?.xid}`);
      return;
    }
    if (zxid > 0) this.#lastZxid = zxid;
    if (err !== ErrorCode.OK) this.#context.logEvent(this.options.name, `request ${xid} fails with ${err}`);
    call.replied(header, reader);
  }

  #notify(path: string): void {
    this.watches.delete(path);
    this.#context.world.see({ kind: "notified", client: this.options.name, path });
  }

  #pingLater(delayMs = Math.floor(this.options.timeoutMs / 3)): void {
    this.#cancelPing();
    this.#cancelPing = this.process.after(delayMs, () => this.#ping());
  }

  #ping(): void {
    const { pingsWhileWaiting, givesUpAfter } = this.options.library;
    const isSilent = this.#context.world.nowMs - this.#heardAtMs > LOST_PING_SILENCE_MS;
    if (givesUpAfter === "lostPing" && this.#isPingOutstanding && isSilent) this.reconnect("a ping is lost");
    else if (!pingsWhileWaiting && this.#outstanding.length > 0) this.#pingLater(20);
    else {
      this.#isPingOutstanding = true;
      this.socket!.write(requestFrame(Xid.ping, OpCode.ping));
      this.#pingLater();
    }
  }

  #expectWithin(ms: number): void {
    this.#cancelTimeout();
    this.#cancelTimeout = this.process.after(ms, () => this.reconnect(`no frame for ${ms} ms`));
  }
}

function requestFrame(xid: number, type: number, writeBody?: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter(64);
  writer.writeInt(xid);
  writer.writeInt(type);
  writeBody?.(writer);
  return framed(writer.bytes());
}

function framed(payload: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(4 + payload.length);
  frame.set(payload, frame.writeInt32BE(payload.length));
  return frame;
}
