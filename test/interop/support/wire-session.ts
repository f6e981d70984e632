import { Packer, Unpacker } from "../../support/wire/jute.ts";
import { type Arrival, frame, handshakeFrame, RawConnection } from "../../support/wire/raw-connection.ts";
import type { WireRequest } from "../../support/wire/requests.ts";

export interface WireReply {
  readonly xid: number;
  readonly zxid: bigint;
  readonly err: number;
  readonly body: Unpacker;
}

/** The id and password that resume a session, on this server or on another with the same data. */
export interface SessionKey {
  readonly sessionId: bigint;
  readonly password: Buffer;
}

/** A plain session over the raw wire, for tests that do not write transcripts. */
export class WireSession {
  readonly #connection: RawConnection;
  readonly key: SessionKey;

  private constructor(connection: RawConnection, key: SessionKey) {
    this.#connection = connection;
    this.key = key;
  }

  /** Opens a session, or resumes one if given a key. Throws if the server rejects it. */
  static async open(port: number, timeoutMs = 30_000, key?: SessionKey): Promise<WireSession> {
    const connection = await RawConnection.open(port);
    connection.send(handshakeFrame({ timeoutMs, ...key }));
    const r = new Unpacker(present(await connection.next(), "handshake"));
    r.int();
    const negotiated = r.int();
    const sessionId = r.long();
    const password = Buffer.from(r.buffer() ?? Buffer.alloc(0));
    if (negotiated <= 0)
      throw new Error(`the session was refused (${key === undefined ? "new" : "known"} id)`);
    return new WireSession(connection, { sessionId, password });
  }

  /** Sends a request and returns its reply, skipping any notifications. */
  async sendRequest(request: WireRequest): Promise<WireReply> {
    const replies = await this.sendAll([request]);
    return replies[0]!;
  }

  /** Sends all requests at once and returns their replies in order. */
  async sendAll(requests: readonly WireRequest[]): Promise<WireReply[]> {
    const frames = requests.map((request, i) =>
      frame(
        new Packer()
          .int(i + 1)
          .int(request.op)
          .raw(request.body)
          .done(),
      ),
    );
    this.#connection.send(Buffer.concat(frames));
    const replies: WireReply[] = [];
    while (replies.length < requests.length) {
      const body = new Unpacker(present(await this.#connection.next(), requests[replies.length]!.label));
      const reply = { xid: body.int(), zxid: body.long(), err: body.int(), body };
      if (reply.xid !== -1) replies.push(reply);
    }
    return replies;
  }

  /** Like {@link sendRequest}, but throws for an error code. */
  async must(request: WireRequest): Promise<Unpacker> {
    const reply = await this.sendRequest(request);
    if (reply.err !== 0) throw new Error(`${request.label}: error ${reply.err}`);
    return reply.body;
  }

  /** Disconnects without closing the session. */
  drop(): void {
    this.#connection.destroy();
  }
}

function present(arrival: Arrival, what: string): Buffer {
  if (typeof arrival === "string") throw new Error(`${what}: ${arrival}`);
  return arrival;
}
