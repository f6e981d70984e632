import type { SaslStep } from "../../protocol/sasl/mechanism.ts";

/** The server's side of one SASL exchange whose steps may wait for I/O. Await each call before the next one. */
export interface AsyncSaslAcceptor {
  /** Takes the peer's next token. The promise never rejects: a failure counts as a rejected login. */
  respond(token: Uint8Array): Promise<SaslStep>;
}

/** The client's side of one SASL exchange whose steps may wait for I/O. Failures are returned, never thrown. */
export interface AsyncSaslInitiator {
  /** Returns the first token, which may be empty. */
  start(): Promise<Uint8Array | Error>;
  /** Takes the server's token. Returns the next token to send, which may be empty, or undefined if there is none. */
  respond(token: Uint8Array): Promise<Uint8Array | undefined | Error>;
  /** Whether the server has proved its identity. Until then, its report of success must not be trusted. */
  readonly isComplete: boolean;
  /** Describes the server's rejection, given the token that came with it. */
  explainRejection(token: Uint8Array | null): string;
  /** Frees the exchange, finished or not. */
  close(): void;
}

/** A login failed for a reason that may be temporary, such as a KDC that is down. */
export class TemporaryLoginError extends Error {
  override readonly name = "TemporaryLoginError";
}

/** A Kerberos login failed because the user has no valid ticket. */
export class MissingTicketError extends Error {
  override readonly name = "MissingTicketError";
}
