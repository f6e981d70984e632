// Members tell each other their client ports, so that tools can find every member even if the `server.N` lines have no
// client port. The ports travel on the election links, in the `token` of a *status message*. That is the message with
// which members otherwise report on their leader (docs/internals/leader-changes.md#status-messages).
import { isLoopback } from "../../base/hosts.ts";
import type { Config } from "../../config/config.ts";
import { memberOf } from "../../core/quorum/membership.ts";
import { encodeStatus, statusIn } from "../../core/zab/failure-detection/status-message.ts";
import type { ListedMember } from "../../protocol/admin-location.ts";

/** No server has this id, so the failure detection ignores a status message about it. Apache ignores all of them. */
const NO_LEADER = -1;

export type ClientPorts = Pick<ListedMember, "port" | "securePort">;

/**
 * The message with which a member announces its client ports once on each election link, so that tools can find them.
 * Returns undefined if tools do not need it: either the member's server line has the port, or the member has a host of
 * its own, and presumably uses the same port as the others.
 */
export function encodeClientPorts({
  clients,
  files,
  ensemble: { membership: members },
}: Config): Uint8Array | undefined {
  if (members === null) return undefined;
  const own = memberOf(members, files.serverId);
  if (own === undefined || (own.client ?? own.secureClient)) return undefined;
  const { host } = own.addresses[0]!;
  const sharesHost = members.servers.some(
    (other) => other !== own && other.addresses.some((each) => each.host === host || isLoopback(each.host)),
  );
  // The secure port takes the upper 16 bits, and the plain port the lower ones. 0 means that there is no such port.
  const token = ((clients.securePort ?? 0) << 16) | (clients.port ?? 0);
  if (!sharesHost || token === 0) return undefined;
  return encodeStatus(files.serverId, { kind: "noted", leaderSid: NO_LEADER, epoch: 0, token });
}

/** Returns the ports in a notification, or undefined if it is another message. */
export function clientPortsIn(payload: Uint8Array): ClientPorts | undefined {
  const message = statusIn(payload);
  if (message?.kind !== "noted" || message.leaderSid !== NO_LEADER) return undefined;
  return { port: message.token & 0xffff || null, securePort: message.token >>> 16 || null };
}
