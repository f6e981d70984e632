import { OpCode } from "../../../src/protocol/opcode.ts";
import { ReconfigRequest } from "../../../src/protocol/records/proto.ts";
import type { HarnessClient } from "../core/core-harness.ts";

/** Any client may reconfigure. */
export const RECONFIG_OPEN = {
  allowsReconfig: true,
  auth: { skipsAcl: true },
};

/** A `server.N=` line of `membershipOf`. */
export function memberLine(sid: number, role = "participant"): string {
  return `server.${sid}=s${sid}:2888:3888:${role};2181`;
}

/** The error code of a reconfig, or NaN until there is a reply. */
export function reconfig(client: HarnessClient, fields: Partial<ReconfigRequest>): number {
  const all = { joiningServers: null, leavingServers: null, newMembers: null, curConfigId: -1, ...fields };
  client.request(OpCode.reconfig, ReconfigRequest.encode(all));
  return client.isClosed || client.frames.length === 0 ? Number.NaN : client.reply().err;
}
