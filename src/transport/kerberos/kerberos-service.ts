import { resolve } from "node:path";
import { wallMs } from "../../base/real-time.ts";
import { type SaslAcceptor, type TicketCheck, TOKEN_BYTES_MAX } from "../../protocol/sasl/mechanism.ts";
import { isAesType } from "./aes-key.ts";
import type { AsyncSaslAcceptor } from "./async-sasl.ts";
import { describeFailure } from "./failures.ts";
import { GssHelper } from "./gss-helper.ts";
import { readKeys } from "./keytab.ts";
import { LayerNegotiation } from "./layer-negotiation.ts";
import { SecurityContext } from "./security-context.ts";
import { errorToken, messageIn, TOKEN_ID } from "./tokens.ts";

/** The identity under which a server accepts tickets. */
export interface ServiceIdentity {
  /** `service/host@REALM`, or `*` for every principal in the keytab. */
  readonly principal: string;
  /** Undefined means `KRB5_KTNAME`, or else /etc/krb5.keytab. */
  readonly keyTab: string | undefined;
  /** The krb5.conf to use instead of the system's. */
  readonly configFile: string | undefined;
}

/** The server's side of SASL GSSAPI. It never contacts the KDC, and it reads its keytab again for every login. */
export class KerberosService {
  /** The full names of the principals that it has keys for, as of {@link checkSetup}. */
  principals: readonly string[] = [];
  readonly #principal: string;
  readonly #keyTab: string;
  readonly #helper: GssHelper;
  #isClosed = false;

  constructor({ principal, keyTab, configFile }: ServiceIdentity) {
    this.#principal = principal;
    this.#keyTab = resolve(keyTab ?? process.env.KRB5_KTNAME?.replace(/^FILE:/, "") ?? "/etc/krb5.keytab");
    this.#helper = GssHelper.acquire({ KRB5_KTNAME: `FILE:${this.#keyTab}`, KRB5_CONFIG: configFile });
  }

  /** @throws Error that says what to do if the keytab or the package `kerberos` cannot be used */
  async checkSetup(): Promise<void> {
    const keys = await readKeys(this.#keyTab, this.#principal);
    if (!keys.some(({ type }) => isAesType(type)))
      throw new Error(
        `the keytab ${this.#keyTab} has no AES key for ${this.#principal}. Export it with AES keys`,
      );
    this.principals = keys.map(({ principal }) => principal);
    await this.#helper.call("load");
  }

  /** Verifies a client's first token. It never rejects. */
  async checkTicket(token: Uint8Array): Promise<TicketCheck> {
    try {
      return await this.#accept(token);
    } catch (error) {
      const { text, code } = describeFailure(error, "server");
      const reported = code === undefined ? {} : { token: errorToken(code, wallMs()) };
      return { step: { kind: "rejected", reason: `Kerberos: ${text}`, ...reported } };
    }
  }

  async #accept(token: Uint8Array): Promise<TicketCheck> {
    if (token.length > TOKEN_BYTES_MAX)
      throw new Error(`the token has ${token.length} bytes, and the limit is ${TOKEN_BYTES_MAX} bytes`);
    const request = messageIn(token, TOKEN_ID.request);
    if (request === undefined)
      throw new Error("the peer sent no ticket. Configure it for the mechanism GSSAPI");
    const { reply, user, target } = await this.#helper.call("accept", token.toBase64());
    // The library accepts a ticket for any principal of the keytab, which other services may share.
    const keys = (await readKeys(this.#keyTab, this.#principal)).filter(
      ({ principal }) => principal === target,
    );
    if (keys.length === 0) throw new Error(`the ticket is for ${target}, not for ${this.#principal}`);
    const proof = reply === null ? undefined : Buffer.from(reply, "base64");
    const context = new SecurityContext(keys, request, proof && messageIn(proof, TOKEN_ID.reply));
    const rest = new LayerNegotiation(context, user);
    return {
      rest,
      step: proof === undefined ? rest.respond(new Uint8Array(0)) : { kind: "challenge", token: proof },
    };
  }

  /** Starts a whole exchange, for callers that can wait at every step. */
  begin(): AsyncSaslAcceptor {
    let rest: SaslAcceptor | undefined;
    return {
      respond: async (token) => {
        if (rest !== undefined) return rest.respond(token, wallMs());
        const check = await this.checkTicket(token);
        rest = check.rest ?? { respond: () => check.step };
        return check.step;
      },
    };
  }

  /** Releases the helper process. */
  close(): void {
    if (!this.#isClosed) this.#helper.release();
    this.#isClosed = true;
  }
}
