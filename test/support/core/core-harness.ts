import { Buffer } from "node:buffer";
import type { Instant } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { MachineEvent } from "../../../src/core/machine-event.ts";
import type { MachineOptions } from "../../../src/core/pipeline/machine-options.ts";
import { ServerMachine } from "../../../src/core/pipeline/server-machine.ts";
import type { ServerOptions } from "../../../src/core/pipeline/server-options.ts";
import type { ConnectionOpened, Input, LogEntry } from "../../../src/core/ready.ts";
import type { SaslLogin } from "../../../src/core/sasl/sasl-login.ts";
import { Database } from "../../../src/core/tree/database.ts";
import type { DigestMismatch } from "../../../src/core/tree/tree-types.ts";
import type { OutputStatus } from "../../../src/protocol/flow-control.ts";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import type { Codec, RecordCodec } from "../../../src/protocol/record.ts";
import type { ACL } from "../../../src/protocol/records/data.ts";
import { ReplyHeader, WatcherEvent } from "../../../src/protocol/records/proto.ts";
import type { SessionId } from "../../../src/protocol/session-id.ts";
import { decodeTxn, type LoggedTxn } from "../../../src/protocol/txn.ts";
import { requireApacheTypes } from "./apache-txns.ts";
import { type DeepPartial, serverOptions } from "./server-options.ts";

/** Where the virtual clock of every harness starts. */
const START: Instant = { elapsedMs: 1_000_000, wallMs: 1_700_000_000_000 };

export const OPEN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

export interface HarnessOptions {
  readonly server?: DeepPartial<ServerOptions>;
  readonly database?: Database;
  readonly startedAt?: Instant;
  /** Its role, with that role's settings. */
  readonly machine?: Pick<MachineOptions, "role" | "leader">;
  readonly sasl?: SaslLogin;
  /** False: nothing is durable before {@link CoreHarness.persist}. */
  readonly autoPersist?: boolean;
}

export interface HarnessReply {
  readonly xid: number;
  readonly zxid: number;
  readonly err: number;
  readonly body: JuteReader;
}

export interface Event {
  readonly zxid: number;
  readonly type: number;
  readonly state: number;
  readonly path: string | null;
}

/** A server machine with a virtual clock, a virtual log and virtual sockets. */
export class CoreHarness {
  readonly machine: ServerMachine;
  readonly options: ServerOptions;
  readonly digestMismatches: DigestMismatch[] = [];
  readonly events: MachineEvent[] = [];
  /** Everything that was appended, whether durable or not. */
  readonly log: LogEntry[] = [];
  readonly paused = new Set<number>();
  /** The connections that want a notification when their output is consumed. */
  readonly full = new Set<number>();
  /** False: clients consume nothing before {@link CoreHarness.take}. */
  autoTake = true;
  /** False: the test begins each turn itself. */
  autoTurn = true;
  /** What the host reports about the output of a silent client. */
  outputStatus: OutputStatus = { pendingBytes: 0, isMoving: false };
  autoPersist: boolean;
  #now: Instant;
  #persistedCount = 0;
  #connections = 0;
  readonly #clients = new Map<number, HarnessClient>();

  constructor(options: HarnessOptions = {}) {
    this.#now = options.startedAt ?? START;
    this.autoPersist = options.autoPersist ?? true;
    this.options = serverOptions(options.server);
    const database =
      options.database ??
      new Database({
        hasDigest: this.options.hasDigest,
        hasExtendedTypes: this.options.hasExtendedTypes,
        emulate353TTLNodes: false,
        onDigestMismatch: (mismatch) => this.digestMismatches.push(mismatch),
      });
    this.machine = new ServerMachine({
      server: this.options,
      database,
      rng: createPrng(1),
      startedAt: this.#now,
      sasl: options.sasl,
      ...options.machine,
    });
    this.settle();
  }

  get now(): Instant {
    return this.#now;
  }

  /** The connections whose next request would wait. */
  get delayed(): Set<number> {
    const { machine } = this;
    return new Set(
      [...machine.connections.values()].filter((each) => machine.delays(each)).map(({ id }) => id),
    );
  }

  /** Ends the turn and starts the next, like a host whose sockets accept all output immediately. */
  endTurn(): void {
    this.collect();
    for (const connection of this.full) this.machine.step({ kind: "outputTaken", connection }, this.#now);
    this.full.clear();
    this.machine.step({ kind: "nextTurn" }, this.#now);
  }

  get lastZxid(): number {
    return this.machine.database.lastProcessedZxid;
  }

  /** A connection that has not sent anything. */
  open(peer: Partial<ConnectionOpened> = {}): HarnessClient {
    const client = new HarnessClient(this, ++this.#connections);
    this.#clients.set(client.id, client);
    this.machine.step(
      {
        kind: "connectionOpened",
        connection: client.id,
        peerAddress: "127.0.0.1",
        peerPort: 40_000 + client.id,
        isSecure: false,
        ...peer,
      },
      this.#now,
    );
    this.settle();
    return client;
  }

  /** A connection with a new session. */
  connect(timeoutMs = 30_000, peer: Partial<ConnectionOpened> = {}): HarnessClient {
    const client = this.open(peer);
    client.connect(timeoutMs);
    return client;
  }

  /** Delivers one payload to the state machine. */
  frame(connection: number, payload: Uint8Array): void {
    // The memory is overwritten afterwards, as a transport may do.
    const bytes = Buffer.from(payload);
    this.machine.step({ kind: "frame", connection, bytes }, this.#now);
    bytes.fill(0xa5);
    this.settle();
  }

  drop(connection: number): void {
    this.machine.step({ kind: "connectionClosed", connection }, this.#now);
    this.settle();
  }

  closeConnection(connection: number): void {
    this.machine.step({ kind: "closeConnection", connection }, this.#now);
    this.settle();
  }

  /** Makes the next `count` log entries durable (default: all). */
  persist(count = Number.POSITIVE_INFINITY): void {
    this.collect();
    const end = Math.min(this.log.length, this.#persistedCount + count);
    if (end === this.#persistedCount) return;
    this.#persistedCount = end;
    this.machine.step({ kind: "persisted", zxid: this.log[end - 1]!.zxid }, this.#now);
    this.collect();
  }

  /** The last zxid that is durable; 0 before the first. */
  get durableZxid(): number {
    return this.log[this.#persistedCount - 1]?.zxid ?? 0;
  }

  /** Log entries that are not durable. */
  get unpersisted(): number {
    return this.log.length - this.#persistedCount;
  }

  /** Advances time, with a tick at every deadline on the way. */
  advance(ms: number): void {
    const end = this.#now.elapsedMs + ms;
    for (;;) {
      const at = Math.min(end, Math.max(this.machine.nextDeadline, this.#now.elapsedMs));
      this.#moveTo(at);
      this.machine.step({ kind: "tick" }, this.#now);
      this.settle();
      if (at >= end && this.machine.nextDeadline > end) return;
    }
  }

  #moveTo(elapsedMs: number): void {
    const wallMs = this.#now.wallMs + (elapsedMs - this.#now.elapsedMs);
    this.#now = { elapsedMs, wallMs };
  }

  /** Sets only the wall clock, which timestamps txns. */
  setWall(wallMs: number): void {
    this.#now = { elapsedMs: this.#now.elapsedMs, wallMs };
  }

  /** Advances the clock without notifying the state machine. */
  drift(ms: number): void {
    this.#moveTo(this.#now.elapsedMs + ms);
  }

  /** The client consumes the connection's output. */
  take(connection: number): void {
    this.full.delete(connection);
    this.machine.step({ kind: "outputTaken", connection }, this.#now);
    this.settle();
  }

  /** Performs Readys until there is nothing left to do. */
  settle(): void {
    this.collect();
    while (this.autoPersist && this.unpersisted > 0) this.persist();
  }

  collect(): void {
    const ready = this.machine.takeReady();
    for (const entry of ready.append) requireApacheTypes(entry);
    this.log.push(...ready.append);
    this.events.push(...ready.events);
    for (const id of ready.pauseReading) this.paused.add(id);
    for (const id of ready.resumeReading) this.paused.delete(id);
    const seen = new Set<number>();
    for (const output of ready.output) {
      if (seen.has(output.connection)) throw new Error(`two outputs for connection ${output.connection}`);
      seen.add(output.connection);
      this.#clients.get(output.connection)!.receive(Buffer.from(output.bytes), output.isClosing);
      // Overwrite a pooled buffer, as its next user will, to expose any later use. Other outputs may share their bytes.
      if ("writer" in output && output.writer !== null) output.bytes.fill(0xee);
      this.machine.reuse(output);
    }
    for (const id of ready.reportTaken) {
      if (this.autoTake) this.take(id);
      else this.full.add(id);
    }
    for (const event of ready.events) {
      if (event.kind !== "outputQueried") continue;
      this.step({ kind: "outputChecked", connection: event.connection, ...this.outputStatus });
    }
    if (ready.wantsTurn && this.autoTurn) this.step({ kind: "nextTurn" });
  }

  step(input: Input): void {
    this.machine.step(input, this.#now);
    this.collect();
  }

  /** The decoded log. */
  txns(): LoggedTxn[] {
    return this.log.map((entry) => decodeTxn(entry.bytes));
  }

  eventsOf<K extends MachineEvent["kind"]>(kind: K): Extract<MachineEvent, { readonly kind: K }>[] {
    return this.events.filter((event) => event.kind === kind) as Extract<
      MachineEvent,
      { readonly kind: K }
    >[];
  }

  /** Simulates a restart: a new state machine on the database replayed from the log. */
  restart(options: HarnessOptions = {}): CoreHarness {
    const database = new Database({
      hasDigest: this.options.hasDigest,
      hasExtendedTypes: this.options.hasExtendedTypes,
      emulate353TTLNodes: false,
      onDigestMismatch: (mismatch) => this.digestMismatches.push(mismatch),
    });
    for (const entry of this.log) database.replay(entry.bytes);
    return new CoreHarness({ server: this.options, startedAt: this.#now, ...options, database });
  }
}

/** The client's end of a connection. It holds the received frames; the harness handles the sent ones. */
export class HarnessClient {
  readonly harness: CoreHarness;
  readonly id: number;
  /** The received payloads that are not consumed yet, in order. */
  readonly frames: Buffer[] = [];
  isClosed = false;
  sessionId: SessionId = Int64.ZERO;
  password: Uint8Array = new Uint8Array(16);
  timeoutMs = 0;
  readonly #reader = new FrameReader(1 << 28);
  #xid = 0;

  constructor(harness: CoreHarness, id: number) {
    this.harness = harness;
    this.id = id;
  }

  receive(bytes: Uint8Array, isClosing: boolean): void {
    if (this.isClosed) throw new Error("output after the close");
    this.#reader.push(bytes);
    for (let frame = this.#reader.next(); frame !== undefined; frame = this.#reader.next())
      this.frames.push(frame);
    if (this.#reader.pendingBytes > 0) throw new Error("output that is no whole frame");
    if (isClosing) this.isClosed = true;
  }

  send(payload: Uint8Array): void {
    this.harness.frame(this.id, payload);
  }

  /** Sends a request without reading a reply, and returns its xid. */
  request(type: number, body?: Uint8Array, xid: number = ++this.#xid): number {
    const writer = new JuteWriter();
    writer.writeInt(xid);
    writer.writeInt(type);
    if (body !== undefined) writer.writeRaw(body);
    this.send(writer.take(0));
    return xid;
  }

  /** Sends a request and takes its reply, which must be the next frame. */
  call(type: number, body?: Uint8Array, xid?: number): HarnessReply {
    this.request(type, body, xid);
    return this.reply();
  }

  callRecord<T>(type: number, codec: RecordCodec<T>, value: T, xid?: number): HarnessReply {
    return this.call(type, codec.encode(value), xid);
  }

  /** Takes the next frame, which must be a reply. */
  reply(): HarnessReply {
    const frame = this.frames.shift();
    if (frame === undefined) throw new Error("there is no reply");
    const body = new JuteReader(frame);
    const header = ReplyHeader.read(body);
    return { ...header, body };
  }

  /** Takes the next frame, which must be a notification. */
  event(): Event {
    const { xid, zxid, body } = this.reply();
    if (xid !== -1) throw new Error(`a reply with xid ${xid} instead of a notification`);
    return { zxid, ...WatcherEvent.read(body) };
  }

  /** Discards everything received so far. */
  flush(): void {
    this.frames.length = 0;
  }

  connect(timeoutMs = 30_000, session: SessionId = Int64.ZERO, password?: Uint8Array): void {
    this.send(connectPayload({ timeoutMs, session, ...(password === undefined ? {} : { password }) }));
    const frame = this.frames.shift();
    if (frame === undefined) return;
    const { record } = decodeConnectResponse(frame);
    this.sessionId = record.sessionId;
    this.password = record.passwd!;
    this.timeoutMs = record.timeOut;
  }
}

export interface HarnessConnectFields {
  readonly timeoutMs?: number;
  readonly session?: SessionId;
  readonly password?: Uint8Array | null;
  readonly lastZxidSeen?: number;
  readonly protocolVersion?: number;
  readonly hasReadOnly?: boolean;
}

export function connectPayload(fields: HarnessConnectFields = {}): Uint8Array {
  return encodeConnectRequest(
    {
      protocolVersion: fields.protocolVersion ?? 0,
      lastZxidSeen: fields.lastZxidSeen ?? 0,
      timeOut: fields.timeoutMs ?? 30_000,
      sessionId: fields.session ?? Int64.ZERO,
      passwd: fields.password === undefined ? new Uint8Array(16) : fields.password,
      readOnly: false,
    },
    fields.hasReadOnly ?? true,
  );
}

/** Encodes values one after the other: `encode(ustring, "/a", int, 3)`. */
export function encode(...parts: unknown[]): Uint8Array {
  const writer = new JuteWriter();
  for (let i = 0; i < parts.length; i += 2) (parts[i] as Codec<unknown>).write(writer, parts[i + 1]);
  return writer.take(0);
}
