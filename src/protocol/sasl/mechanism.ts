// The two ends of a SASL exchange. They only create and check tokens. The client protocol and the quorum protocol each
// carry those tokens in their own way.

/** The server's reaction to a token. */
export type SaslStep =
  | { readonly kind: "challenge"; readonly token: Uint8Array }
  /** The exchange is complete. `token` is null if the mechanism has no final message. */
  | { readonly kind: "accepted"; readonly token: Uint8Array | null; readonly user: string }
  /** `reason` is only for the server's log, because it may reveal which users exist. `token` is for the peer. */
  | { readonly kind: "rejected"; readonly reason: string; readonly token?: Uint8Array };

/** The server's side of one exchange. */
export interface SaslAcceptor {
  /**
   * Takes the client's next token; the first one is often empty. Tokens after the end of the exchange are rejected.
   *
   * @param wallMs the time of day, for mechanisms whose proofs have a timestamp
   */
  respond(token: Uint8Array, wallMs: number): SaslStep;
}

/** The result of verifying a Kerberos ticket, which is the only step of a server that needs I/O. */
export interface TicketCheck {
  readonly step: SaslStep;
  /** Takes the remaining tokens of the exchange. It is absent after a rejection. */
  readonly rest?: SaslAcceptor;
}

/** The client's side of one exchange. */
export interface SaslInitiator {
  /** The first token. It is empty if the mechanism waits for a challenge. */
  readonly initial: Uint8Array;
  /**
   * Takes the server's token and returns the next one to send, or undefined when the exchange is complete. Returns an
   * error if the challenge is malformed or the server fails to prove that it knows the password.
   */
  respond(token: Uint8Array): Uint8Array | undefined | Error;
}

/** The limit of a Kerberos token. Active Directory's tickets, which list the user's groups, stay below it. */
export const TOKEN_BYTES_MAX = 65_536;
