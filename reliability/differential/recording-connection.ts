import {
  type HandshakeOptions,
  handshakeFrame,
  RawConnection,
} from "../../test/support/wire/raw-connection.ts";
import { ping, type WireRequest } from "../../test/support/wire/requests.ts";
import { frameOf } from "../../test/support/wire/scenario-client.ts";

/** How long a server may be silent before the run fails. */
export const TIMEOUT_MS = 60_000;
/** Long enough that a session expires only when the stream forces it to. */
export const SESSION_TIMEOUT_MS = 3_600_000;

/** Something that a client received. */
export type Received =
  | { readonly kind: "closed" }
  | { readonly kind: "handshake" | "event"; readonly frame: Buffer }
  | { readonly kind: "reply"; readonly frame: Buffer; readonly request: WireRequest };

/** What a client needs to resume its session. */
export type SessionCredentials = Required<Pick<HandshakeOptions, "sessionId" | "password">>;

/** A client connection that reports everything it receives, in order. */
export class RecordingConnection {
  readonly #connection: RawConnection;
  readonly #report: (received: Received) => void;
  #xid = 0;
  /** Set once the server has accepted the handshake. */
  session: SessionCredentials | undefined;
  isOpen = true;

  private constructor(connection: RawConnection, report: (received: Received) => void) {
    this.#connection = connection;
    this.#report = report;
  }

  /** Connects and performs the handshake. If the server rejects it, the returned link is closed. */
  static async open(
    port: number,
    options: HandshakeOptions = {},
    report: (received: Received) => void = () => undefined,
  ): Promise<RecordingConnection> {
    const link = new RecordingConnection(await RawConnection.open(port), report);
    link.#connection.send(handshakeFrame({ timeoutMs: SESSION_TIMEOUT_MS, ...options }));
    const frame = await link.#next("the handshake");
    if (frame === undefined) return link;
    report({ kind: "handshake", frame });
    if (frame.readInt32BE(4) === 0) await link.awaitClose();
    else link.session = { sessionId: frame.readBigInt64BE(8), password: frame.subarray(20, 36) };
    return link;
  }

  async #next(awaited: string): Promise<Buffer | undefined> {
    if (!this.isOpen) return undefined;
    const arrival = await this.#connection.next(TIMEOUT_MS);
    if (arrival === "silence") throw new Error(`The client waited ${TIMEOUT_MS} ms for ${awaited}.`);
    if (arrival !== "closed") return arrival;
    this.isOpen = false;
    this.#report({ kind: "closed" });
    return undefined;
  }

  /** Pipelines the requests. Returns their replies, or fewer if the server closes the connection. */
  async exchange(requests: readonly WireRequest[]): Promise<Buffer[]> {
    const frames = requests.map((request) => frameOf(request, request.op === ping.op ? -2 : ++this.#xid));
    this.#connection.send(Buffer.concat(frames));
    const replies: Buffer[] = [];
    while (replies.length < requests.length) {
      const request = requests[replies.length]!;
      const frame = await this.#next(request.label);
      if (frame === undefined) break;
      const isEvent = frame.readInt32BE(0) === -1;
      this.#report(isEvent ? { kind: "event", frame } : { kind: "reply", frame, request });
      if (!isEvent) replies.push(frame);
    }
    return replies;
  }

  /** Reads until the server closes the connection. */
  async awaitClose(): Promise<void> {
    while (this.isOpen) {
      const frame = await this.#next("the end of the connection");
      if (frame !== undefined) this.#report({ kind: "event", frame });
    }
  }

  /** Closes the connection, and waits until the server has noticed. The session stays open. */
  async hangUp(): Promise<void> {
    this.#connection.end();
    await this.awaitClose();
  }
}
