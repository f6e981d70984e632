import { ErrorCode } from "../../protocol/error-code.ts";
import { AuthPacket } from "../../protocol/records/proto.ts";
import { CONNECTION_IDS_MAX, mergeIds, NO_IDS } from "../auth/auth-scheme.ts";
import { connectionOperation } from "./define.ts";
import type { ConnectionOutcome } from "./operation.ts";

/** Adds identities to the connection; a failure ends it (client-protocol 6.5). */
export const auth = connectionOperation("auth", (context, reader) => {
  const packet = AuthPacket.read(reader);
  const scheme = packet.scheme ?? "";
  const result = context.accessControl.scheme(scheme)?.authenticate(packet.auth, context.peer);
  if (result?.outcome === "accepted") {
    if (mergeIds(context.ids, result.ids).length > CONNECTION_IDS_MAX) {
      return failed(scheme, `the connection has ${CONNECTION_IDS_MAX} identities, and cannot get more`);
    }
    return {
      kind: "reply",
      err: ErrorCode.OK,
      scheme,
      ids: result.ids,
      token: undefined,
      failure: undefined,
    };
  }
  if (result?.outcome === "closed") return { kind: "close", scheme, reason: result.reason };
  return failed(scheme, result === undefined ? "there is no such scheme" : result.reason);
});

function failed(scheme: string, failure: string): ConnectionOutcome {
  return { kind: "reply", err: ErrorCode.AUTHFAILED, scheme, ids: NO_IDS, token: undefined, failure };
}
