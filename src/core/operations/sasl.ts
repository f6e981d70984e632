import { ErrorCode } from "../../protocol/error-code.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import { GetSASLRequest } from "../../protocol/records/proto.ts";
import { type AuthId, NO_IDS } from "../auth/auth-scheme.ts";
import type { SaslLoginStep } from "../sasl/sasl-manager.ts";
import { connectionOperation } from "./define.ts";
import type { ConnectionOutcome } from "./operation.ts";

const SCHEME = "sasl";

/**
 * A step of a SASL exchange. A server without a SASL login replies with a null token and keeps the connection open, and
 * the client continues unauthenticated (client-protocol 6.6).
 */
export const sasl = connectionOperation("sasl", (context, reader) => {
  const { token } = GetSASLRequest.read(reader);
  if (token === null) throw new JuteError("a SASL request without a token");
  const step = context.logIn(token);
  return step === undefined ? success(NO_IDS, null) : saslOutcome(step);
});

/** Translates a step of the exchange into its effect on the connection. */
export function saslOutcome(step: SaslLoginStep): ConnectionOutcome {
  if (step.kind === "ticket") return step;
  if (step.kind === "challenge") return success(NO_IDS, step.token);
  if (step.kind === "accepted") return success(step.ids, step.token, step.user);
  const { reason, err, token } = step;
  return { kind: "reply", err, scheme: SCHEME, ids: NO_IDS, token, failure: reason };
}

function success(ids: readonly AuthId[], token: Uint8Array | null, user?: string): ConnectionOutcome {
  return { kind: "reply", err: ErrorCode.OK, scheme: SCHEME, ids, token, user, failure: undefined };
}
