import { resolve } from "node:path";
import { type AsyncSaslInitiator, MissingTicketError, TemporaryLoginError } from "./async-sasl.ts";
import { describeErrorCode, describeFailure } from "./failures.ts";
import { GssHelper } from "./gss-helper.ts";
import { readKeys } from "./keytab.ts";
import { NO_SECURITY_LAYER } from "./layer-negotiation.ts";
import { errorCodeIn } from "./tokens.ts";

/** Where a client's Kerberos credentials are. Without any field, it uses the ticket of the last `kinit`. */
export interface UserIdentity {
  readonly principal?: string | undefined;
  /** With a keytab, the library obtains and renews tickets by itself, and keeps them in memory. */
  readonly keyTab?: string | undefined;
  readonly ticketCache?: string | undefined;
  /** The krb5.conf to use instead of the system's. */
  readonly configFile?: string | undefined;
}

/** The package sends the first four bytes of this, but it reads eight. */
const LAYER_CHOICE = Buffer.of(NO_SECURITY_LAYER, 0, 0, 0, 0, 0, 0, 0).toString("base64");

let lastContextId = 0;

/** The client's side of SASL GSSAPI (RFC 4752, 3.1). It always makes the server prove its identity too. */
export class KerberosUser {
  readonly #principal: string | undefined;
  readonly #keyTab: string | undefined;
  readonly #helper: GssHelper;
  #isClosed = false;

  constructor({ principal, keyTab, ticketCache, configFile }: UserIdentity) {
    this.#principal = principal;
    this.#keyTab = keyTab === undefined ? undefined : resolve(keyTab);
    this.#helper = GssHelper.acquire({
      KRB5_CONFIG: configFile,
      KRB5_CLIENT_KTNAME: keyTab === undefined ? undefined : `FILE:${this.#keyTab}`,
      KRB5CCNAME: keyTab === undefined ? ticketCache : `MEMORY:menagerie-${principal ?? ""}`,
    });
  }

  /** @throws Error that says what to do if the keytab or the package `kerberos` cannot be used */
  async checkSetup(): Promise<void> {
    if (this.#keyTab !== undefined) await readKeys(this.#keyTab, this.#principal ?? "*");
    await this.#helper.call("load");
  }

  /** Starts an exchange with `service/host`. As in Apache, a realm in that name is ignored: krb5.conf decides. */
  begin(servicePrincipal: string): AsyncSaslInitiator {
    return new Exchange(this.#helper, this.#principal ?? "", servicePrincipal, () => this.checkSetup());
  }

  /** Releases the helper process. */
  close(): void {
    if (!this.#isClosed) this.#helper.release();
    this.#isClosed = true;
  }
}

class Exchange implements AsyncSaslInitiator {
  readonly #id = ++lastContextId;
  readonly #helper: GssHelper;
  readonly #principal: string;
  readonly #service: string;
  readonly #checkSetup: () => Promise<void>;
  #phase: "context" | "layer" | "complete" = "context";
  #hasContext = false;

  constructor(helper: GssHelper, principal: string, service: string, checkSetup: () => Promise<void>) {
    this.#helper = helper;
    this.#principal = principal;
    this.#service = service.replace(/@.*/, "");
    this.#checkSetup = checkSetup;
  }

  get isComplete(): boolean {
    return this.#phase === "complete";
  }

  async start(): Promise<Uint8Array | Error> {
    this.#hasContext = true;
    try {
      const token = await this.#helper.call(
        "begin",
        this.#id,
        this.#service.replace("/", "@"),
        this.#principal,
      );
      return Buffer.from(token, "base64");
    } catch (error) {
      // The library reports an unusable keytab only as "no credentials".
      const setupError = await this.#checkSetup().catch((found: unknown) => found);
      return this.#fail(setupError ?? error);
    }
  }

  async respond(token: Uint8Array): Promise<Uint8Array | undefined | Error> {
    if (this.isComplete) return undefined;
    try {
      return Buffer.from(await this.#step(Buffer.from(token)), "base64");
    } catch (error) {
      return this.#fail(error);
    }
  }

  async #step(token: Buffer): Promise<string> {
    if (this.#phase === "context") {
      if (token.includes("algorithm=md5-sess"))
        throw new Error("the server uses DIGEST-MD5. Log in with a password");
      const next = await this.#helper.call("step", this.#id, token.toString("base64"));
      this.#phase = "layer";
      return next ?? "";
    }
    const offer = Buffer.from(
      await this.#helper.call("unwrap", this.#id, token.toString("base64")),
      "base64",
    );
    if (offer.length !== 4 || (offer[0]! & NO_SECURITY_LAYER) === 0)
      throw new Error("the server demands a SASL security layer, which ZooKeeper does not use");
    const choice = await this.#helper.call("wrap", this.#id, LAYER_CHOICE);
    this.#phase = "complete";
    this.close();
    return choice;
  }

  explainRejection(token: Uint8Array | null): string {
    const why = describeErrorCode(token === null ? undefined : errorCodeIn(token));
    return `the server refused the Kerberos ticket for ${this.#service}: ${why}`;
  }

  close(): void {
    // If the call fails, the process is gone, and the context with it.
    if (this.#hasContext) this.#helper.call("end", this.#id).catch(() => {});
    this.#hasContext = false;
  }

  #fail(error: unknown): Error {
    this.close();
    const { text, isTemporary, lacksTicket } = describeFailure(error, "client");
    const message = `the Kerberos login to ${this.#service} failed: ${text}`;
    if (lacksTicket) return new MissingTicketError(message);
    return isTemporary ? new TemporaryLoginError(message) : new Error(message);
  }
}
