import { type Reason, reasonFor } from "../../base/setting-problem.ts";
import type { SaslInitiator } from "../../protocol/sasl/mechanism.ts";

import type { LoginResult, LoginStep } from "./ready.ts";

/** A server sends no token if it has no SASL login, or if `allowSaslFailedClients` hides the failure. */
export const NO_SASL_TOKEN: Reason = reasonFor({ code: "NO_SASL_TOKEN" });

const SASL_REJECTED =
  "the server refused the credentials of the SASL login: wrong password, unknown user, or it expects Kerberos";

/** A login whose steps need no I/O. */
export interface SynchronousLogin {
  step(step: LoginStep): LoginResult;
  close(): void;
}

/** Performs the steps of a SASL mechanism such as DIGEST-MD5. Each `start` begins a new exchange. */
export function digestLogin(startInitiator: () => SaslInitiator): SynchronousLogin {
  let exchange: SaslInitiator | undefined;
  return {
    step(step) {
      if (step.kind === "start") {
        exchange = startInitiator();
        return { kind: "send", token: exchange.initial };
      }
      if (step.kind === "refused") return { kind: "failed", message: SASL_REJECTED };
      if (step.token === null) return { kind: "failed", ...NO_SASL_TOKEN };
      const next = exchange!.respond(step.token);
      if (next instanceof Error) return { kind: "failed", message: next.message };
      return next === undefined ? { kind: "done" } : { kind: "send", token: next };
    },
    close() {},
  };
}
