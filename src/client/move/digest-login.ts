import type { SaslInitiator } from "../../protocol/sasl/mechanism.ts";
import type { ExternalLogin } from "../client-ports.ts";
import { NO_SASL_TOKEN, SASL_REJECTED } from "../machine/authentication.ts";
import type { LoginResult, LoginStep } from "../machine/ready.ts";

/** Adapts a SASL mechanism that needs no I/O, such as DIGEST-MD5. */
export function digestLogin(startInitiator: () => SaslInitiator): ExternalLogin {
  let exchange: SaslInitiator | undefined;
  return {
    step(step: LoginStep): LoginResult {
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
