import { ErrorCode } from "../../protocol/error-code.ts";
import type { SaslAcceptor, SaslStep, TicketCheck } from "../../protocol/sasl/mechanism.ts";
import type { AuthId } from "../auth/auth-scheme.ts";
import { saslIds } from "../auth/sasl-scheme.ts";
import type { AuthOptions } from "../pipeline/server-options.ts";
import type { SaslLogin } from "./sasl-login.ts";

/** What a step of an exchange means for the client's connection. */
export type SaslLoginStep =
  | Extract<SaslStep, { readonly kind: "challenge" }>
  | (Extract<SaslStep, { readonly kind: "accepted" }> & { readonly ids: readonly AuthId[] })
  | {
      readonly kind: "rejected";
      readonly token: Uint8Array | null;
      readonly reason: string;
      readonly err: ErrorCode;
    }
  /** The reply has to wait until the host has verified this Kerberos ticket. */
  | { readonly kind: "ticket"; readonly token: Uint8Array };

/** Holds the exchange of a connection. A connection has only one, so it gets no second attempt. */
export interface SaslSlot {
  exchange: SaslAcceptor | null;
}

/** Takes the place of the exchange while a ticket is being verified, and after it was rejected. */
const WITHOUT_TICKET: SaslAcceptor = {
  respond: () => ({
    kind: "rejected",
    reason: "the client sent another token, but its ticket has not been accepted",
  }),
};

/** Runs the SASL exchanges of a server's clients. */
export class SaslManager {
  readonly #login: SaslLogin | undefined;
  readonly #options: AuthOptions;

  /** @param login undefined if the server has no SASL login, so that clients continue unauthenticated */
  constructor(login: SaslLogin | undefined, options: AuthOptions) {
    this.#login = login;
    this.#options = options;
  }

  /** Takes a client's next token. Returns undefined if this server has no SASL login. */
  respond(place: SaslSlot, token: Uint8Array, wallMs: number): SaslLoginStep | undefined {
    if (this.#login === undefined) return undefined;
    const exchange = place.exchange ?? this.#login.begin(token);
    if (exchange === "ticket") {
      place.exchange = WITHOUT_TICKET;
      // The token is copied because the host reuses the memory of a frame.
      return { kind: "ticket", token: new Uint8Array(token) };
    }
    place.exchange = exchange;
    return this.#interpret(exchange.respond(token, wallMs));
  }

  /** Continues the exchange after the host has checked its ticket. */
  ticketChecked(place: SaslSlot, { step, rest }: TicketCheck): SaslLoginStep {
    place.exchange = rest ?? WITHOUT_TICKET;
    return this.#interpret(step);
  }

  #interpret(step: SaslStep): SaslLoginStep {
    if (step.kind === "challenge") return step;
    if (step.kind === "rejected") return this.#rejected(step.reason, step.token);
    const name = this.#login?.aclNameOf(step.user);
    if (name === undefined) return this.#rejected(`${JSON.stringify(step.user)} is not a valid ACL id`);
    return { ...step, ids: saslIds(name, this.#options.saslSuperUsers) };
  }

  /** The code OK keeps the connection open (client-protocol 6.6). A token would then look like a challenge. */
  #rejected(reason: string, token: Uint8Array | null = null): SaslLoginStep {
    const { requiredSchemes, keepsSaslFailedClients } = this.#options;
    let err: ErrorCode = keepsSaslFailedClients ? ErrorCode.OK : ErrorCode.AUTHFAILED;
    if (requiredSchemes.includes("sasl")) err = ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH;
    return { kind: "rejected", reason, err, token: err === ErrorCode.OK ? null : token };
  }
}
