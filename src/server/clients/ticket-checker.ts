import { invariant } from "../../base/invariant.ts";
import type { AuthConfig } from "../../config/config.ts";
import type { TicketChecked, TicketPresented } from "../../core/sasl/sasl-login.ts";
import type { TicketCheck } from "../../protocol/sasl/mechanism.ts";
import { TOKEN_BYTES_MAX } from "../../protocol/sasl/mechanism.ts";
import type { KerberosService } from "../../transport/kerberos/kerberos-service.ts";
import type { LoginQueue } from "./login-queue.ts";
import { checked, kerberosServiceOf } from "./section-login.ts";

/** @throws ConfigError if clients are to log in by Kerberos, but the keytab or the package cannot be used */
export async function checkKerberosSetup({ saslLogin, kerberosConfigFile }: AuthConfig): Promise<void> {
  if (saslLogin?.kerberos === undefined) return;
  const service = await checked(await kerberosServiceOf(saslLogin.kerberos, kerberosConfigFile));
  service.close();
}

/** Verifies the Kerberos tickets of clients on behalf of the core, which cannot wait for I/O. */
export class TicketChecker {
  readonly #auth: AuthConfig;
  readonly #step: (input: TicketChecked) => void;
  readonly #logins: LoginQueue;
  #service: Promise<KerberosService> | undefined;

  /** @param step gives a result to the server machine */
  constructor(auth: AuthConfig, step: (input: TicketChecked) => void, logins: LoginQueue) {
    this.#logins = logins;
    this.#auth = auth;
    this.#step = step;
  }

  /** Starts a check. Exactly one result follows, in a later turn, unless the connection closes first. */
  check({ connection, token }: TicketPresented): void {
    const { saslLogin, kerberosConfigFile } = this.#auth;
    invariant(saslLogin?.kerberos !== undefined, "a ticket is to be checked without a Kerberos login");
    const opened = (this.#service ??= kerberosServiceOf(saslLogin.kerberos, kerberosConfigFile));
    const run = (): Promise<void> =>
      opened
        .then((service) => service.checkTicket(token))
        .catch((error: Error): TicketCheck => ({ step: { kind: "rejected", reason: error.message } }))
        .then((check) => this.#step({ kind: "ticketChecked", connection, check }));
    // An oversize token is rejected at once, so that it takes no memory in the queue.
    if (token.length > TOKEN_BYTES_MAX) void run();
    else this.#logins.add(connection, run);
  }

  /** Stops the helper process, if one was started. */
  async close(): Promise<void> {
    const service = await this.#service?.catch(() => undefined);
    service?.close();
  }
}
