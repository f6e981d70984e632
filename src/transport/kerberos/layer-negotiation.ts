import type { SaslAcceptor, SaslStep } from "../../protocol/sasl/mechanism.ts";
import type { SecurityContext } from "./security-context.ts";

/** The bit for "authentication only". ZooKeeper never signs or encrypts requests through SASL. */
export const NO_SECURITY_LAYER = 1;

/** The offered layers, and a buffer size of 0. */
const OFFER = Uint8Array.of(NO_SECURITY_LAYER, 0, 0, 0);

/** The end of a GSSAPI exchange (RFC 4752, 3.2): the server offers security layers, and the client chooses one. */
export class LayerNegotiation implements SaslAcceptor {
  readonly #user: string;
  #context: SecurityContext | undefined;
  #hasOffered = false;

  /** @param user the principal whose ticket was verified */
  constructor(context: SecurityContext, user: string) {
    this.#context = context;
    this.#user = user;
  }

  respond(token: Uint8Array): SaslStep {
    const context = this.#context;
    if (context === undefined) return this.#rejected("sent a token after the exchange had ended");
    if (!this.#hasOffered) {
      this.#hasOffered = true;
      return { kind: "challenge", token: context.wrap(OFFER) };
    }
    this.#context = undefined;
    const choice = context.unwrap(token);
    if (choice === undefined)
      return this.#rejected("sent a last token that is not signed with its session key");
    if (choice.length < OFFER.length || choice[0] !== NO_SECURITY_LAYER)
      return this.#rejected("asked for a SASL security layer. Use qop=auth, and TLS for encryption");
    // The choice may end with an authorization id. It is ignored, so that nobody can act as another user.
    return { kind: "accepted", token: null, user: this.#user };
  }

  #rejected(what: string): SaslStep {
    return { kind: "rejected", reason: `Kerberos: ${this.#user} ${what}` };
  }
}
