import { type AsyncSaslInitiator, TemporaryLoginError } from "../transport/kerberos/async-sasl.ts";
import type { KerberosUser } from "../transport/kerberos/kerberos-user.ts";
import type { ExternalLogin } from "./client-ports.ts";
import type { KerberosOptions } from "./kerberos-options.ts";
import { NO_SASL_TOKEN } from "./machine/digest-login.ts";
import type { LoginResult, LoginStep } from "./machine/ready.ts";

/** Runs a Kerberos exchange on each connection of a client. It loads the Kerberos code at the first one. */
export class KerberosLogin implements ExternalLogin {
  readonly #options: KerberosOptions;
  #user: KerberosUser | undefined;
  #exchange: AsyncSaslInitiator | undefined;
  /** Lets a delayed start check whether its connection is still the current one. */
  #attempt = 0;

  constructor(options: KerberosOptions) {
    this.#options = { ...options };
  }

  step(step: LoginStep): LoginResult | Promise<LoginResult> {
    if (step.kind === "start") return this.start(step.host).then(resultOf, resultOf);
    const exchange = this.#exchange!;
    if (step.kind === "refused") return { kind: "failed", message: exchange.explainRejection(step.token) };
    if (exchange.isComplete) return { kind: "done" };
    if (step.token === null) return { kind: "failed", ...NO_SASL_TOKEN };
    return exchange.respond(step.token).then(resultOf);
  }

  /** Begins an exchange with `host`. Returns the first token, or why there is none. */
  async start(host: string): Promise<Uint8Array | Error> {
    const attempt = ++this.#attempt;
    this.#exchange?.close();
    const { KerberosUser } = await import("../transport/kerberos/kerberos-user.ts");
    const service = await this.#principalOf(host);
    if (attempt !== this.#attempt) return new TemporaryLoginError("the connection has ended");
    this.#user ??= new KerberosUser(this.#options);
    this.#exchange = this.#user.begin(service);
    return this.#exchange.start();
  }

  async #principalOf(host: string): Promise<string> {
    const { serverPrincipal = "zookeeper/_HOST", hostName } = this.#options;
    if (!serverPrincipal.includes("/_HOST")) return serverPrincipal;
    const { canonicalHost } = await import("../transport/kerberos/canonical-host.ts");
    const name = hostName === "canonical" ? await canonicalHost(host) : host;
    return serverPrincipal.replace("/_HOST", () => `/${name}`);
  }

  close(): void {
    this.#attempt++;
    this.#exchange?.close();
    this.#user?.close();
  }
}

function resultOf(next: Uint8Array | undefined | Error): LoginResult {
  if (next === undefined) return { kind: "done" };
  if (ArrayBuffer.isView(next)) return { kind: "send", token: next };
  return { kind: next instanceof TemporaryLoginError ? "retry" : "failed", message: next.message };
}
