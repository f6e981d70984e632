import { Packer, Unpacker } from "./jute.ts";
import {
  type Arrival,
  frame,
  type HandshakeOptions,
  handshakeFrame,
  RawConnection,
} from "./raw-connection.ts";
import { derivedPassword, describeFrame, describeHandshake } from "./replies.ts";
import { closeSession, ping, type WireRequest } from "./requests.ts";
import type { Transcript } from "./transcript.ts";

const WRITES = new Set([1, 2, 5, 7, 14, 15, 16, 19, 21, -11]);

function isExpectedPassword(sessionId: bigint, password: Buffer): boolean {
  return derivedPassword(sessionId).equals(password);
}

export function frameOf(request: WireRequest, xid: number): Buffer {
  return frame(new Packer().int(xid).int(request.op).raw(request.body).done());
}

export interface ExchangeOptions {
  /** Default: this connection's next xid. */
  readonly xid?: number;
  /** Sorts adjacent events, for cases where ZooKeeper does not specify their order. */
  readonly areEventsUnordered?: boolean;
  /** Masks the parts of the recorded text that may differ between runs. */
  readonly mask?: (seen: string) => string;
  /** Replaces the request's label in the transcript. */
  readonly as?: string;
}

/** A client in a scenario: one connection whose exchanges are all recorded in the transcript. */
export class ScenarioClient {
  readonly name: string;
  readonly #transcript: Transcript;
  readonly #port: number;
  #connection: RawConnection;
  #xid = 0;
  readonly #ops = new Map<number, number>();
  sessionId = 0n;
  password: Buffer = Buffer.alloc(16);
  /** The server closed the session at this client's request. */
  isSessionClosed = false;

  constructor(name: string, transcript: Transcript, port: number, connection: RawConnection) {
    this.name = name;
    this.#transcript = transcript;
    this.#port = port;
    this.#connection = connection;
  }

  get connection(): RawConnection {
    return this.#connection;
  }

  /** Performs the handshake, and records the response or its absence. */
  handshake(options: HandshakeOptions = {}, pipelined: readonly WireRequest[] = []): Promise<void> {
    const frames = pipelined.map((request) => this.#prepare(request));
    return this.sendHandshake(Buffer.concat([handshakeFrame(options), ...frames]));
  }

  /** The same, with raw bytes. */
  async sendHandshake(bytes: Uint8Array, as = "handshake"): Promise<void> {
    const done = this.#transcript.beginWrite();
    this.connection.send(bytes);
    const answer = await this.connection.next();
    let seen = typeof answer === "string" ? answer : this.#accept(answer);
    if (typeof answer !== "string" && answer.readInt32BE(4) === 0) {
      seen += ` | ${String(await this.connection.next())}`;
    }
    done();
    this.#transcript.add(`${this.name}: ${as}`, seen);
  }

  #accept(answer: Buffer): string {
    const r = new Unpacker(answer);
    r.int();
    const timeout = r.int();
    const id = r.long();
    if (timeout > 0) {
      this.sessionId = id;
      this.password = Buffer.from(r.buffer() ?? Buffer.alloc(0));
      const isNew = this.#transcript.session(id).startsWith("0x");
      if (isNew) this.#transcript.nameSession(id, this.name);
    }
    return describeHandshake(answer, this.#transcript, isExpectedPassword);
  }

  /** Opens a new connection for the same session, unless the options override that. */
  async reconnect(options: HandshakeOptions = {}): Promise<void> {
    this.#connection = await RawConnection.open(this.#port);
    await this.handshake({ sessionId: this.sessionId, password: this.password, ...options });
  }

  #prepare(request: WireRequest, xid: number = ++this.#xid): Buffer {
    this.#ops.set(xid, request.op);
    return frameOf(request, xid);
  }

  #describe(arrival: Arrival): string {
    if (typeof arrival === "string") return arrival;
    return describeFrame(arrival, (xid) => (xid === -2 ? 11 : (this.#ops.get(xid) ?? 0)), this.#transcript);
  }

  /** Sends a request and records all frames up to and including its reply, or until the connection closes. */
  async call(request: WireRequest, options: ExchangeOptions = {}): Promise<string> {
    const isWrite = WRITES.has(request.op);
    const done = isWrite ? this.#transcript.beginWrite() : undefined;
    const xid = options.xid ?? ++this.#xid;
    const bytes = this.#prepare(request, xid);
    if (!this.connection.isClosed) this.connection.send(bytes);
    const seen = await this.#collect(request.op === ping.op ? -2 : xid);
    if (request.op === closeSession.op && typeof seen.at(-1) === "string") {
      if (!seen.at(-1)!.startsWith("closed")) seen.push(this.#describe(await this.connection.next()));
      this.isSessionClosed = true;
    }
    done?.();
    const args = options.areEventsUnordered === true ? sortEvents(seen) : seen;
    const seenText = args.join(" | ");
    const text = options.mask === undefined ? seenText : options.mask(seenText);
    this.#transcript.add(`${this.name}: ${options.as ?? request.label}`, text);
    return text;
  }

  /** Frames up to and including the reply with this xid. */
  async #collect(xid: number): Promise<string[]> {
    const seen: string[] = [];
    for (;;) {
      const arrival = await this.connection.next();
      seen.push(this.#describe(arrival));
      if (typeof arrival === "string" || arrival.readInt32BE(0) === xid) return seen;
    }
  }

  /** Sends all requests in one segment, then records frames until the last reply. */
  async pipeline(requests: readonly WireRequest[], options: ExchangeOptions = {}): Promise<string> {
    const done = this.#transcript.beginWrite();
    const frames = requests.map((request) => this.#prepare(request));
    const last = requests.at(-1)!.op === ping.op ? -2 : this.#xid;
    this.connection.send(Buffer.concat(frames));
    const seen = await this.#collect(last);
    done();
    const label = options.as ?? requests.map((request) => request.label).join(" + ");
    this.#transcript.add(`${this.name}: pipelined ${label}`, seen.join(" | "));
    return seen.join(" | ");
  }

  /** Sends requests one byte per segment. The caller must receive the replies. */
  async trickle(requests: readonly WireRequest[]): Promise<void> {
    const done = this.#transcript.beginWrite();
    for (const byte of Buffer.concat(requests.map((request) => this.#prepare(request)))) {
      this.connection.send(Buffer.from([byte]));
      await new Promise((next) => setImmediate(next));
    }
    await this.receive(requests.length, "receives what it asked for byte by byte");
    done();
  }

  /** Sends raw bytes and records everything until the connection closes. */
  async sendAndWatchEnd(bytes: Uint8Array, as: string): Promise<void> {
    this.connection.send(bytes);
    await this.untilClosed(as);
  }

  /** Sends raw bytes followed by a ping, and records what arrives before the ping's reply. */
  async sendThenPing(bytes: Uint8Array, as: string, options: ExchangeOptions = {}): Promise<void> {
    this.connection.send(bytes);
    await this.call(ping, { as, ...options });
  }

  /** Records everything until the server closes the connection. */
  async untilClosed(as = "until closed", mask: (seen: string) => string = (seen) => seen): Promise<void> {
    const seen: string[] = [];
    for (;;) {
      const arrival = await this.connection.next();
      seen.push(this.#describe(arrival));
      if (typeof arrival === "string") break;
    }
    this.#transcript.add(`${this.name}: ${as}`, mask(seen.join(" | ")));
  }

  /** Records the next `count` unsolicited frames. */
  async receive(count: number, as = "receives", options: ExchangeOptions = {}): Promise<void> {
    const seen: string[] = [];
    for (let i = 0; i < count; i++) seen.push(this.#describe(await this.connection.next()));
    const args = options.areEventsUnordered === true ? sortEvents(seen) : seen;
    this.#transcript.add(`${this.name}: ${as}`, args.join(" | "));
  }

  /** Sends a ping, whose reply follows every event that is already in flight. */
  settle(options: ExchangeOptions = {}): Promise<string> {
    return this.call(ping, { as: "settle", ...options });
  }
}

function sortEvents(seen: readonly string[]): string[] {
  const events = seen.filter((entry) => entry.startsWith("event "));
  const others = seen.filter((entry) => !entry.startsWith("event "));
  return [...events.sort(), ...others];
}
