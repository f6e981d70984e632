import type { Client } from "../../client/client.ts";
import { KeeperError } from "../../client/errors.ts";
import { op } from "../../client/operations.ts";
import type { MemberEdit } from "../../core/members/member-change.ts";
import { type Membership, MembershipError } from "../../core/quorum/membership.ts";
import { parseValidatedMembership } from "../../core/quorum/membership-text.ts";
import { formatServerLine } from "../../core/quorum/server-line.ts";
import { CONFIG_PATH } from "../../core/tree/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** An ensemble's configuration, as of a txn that a quorum logged after the call began. */
export interface CurrentMembers {
  readonly membership: Membership;
  readonly zxid: Zxid;
}

/**
 * Reads the configuration after a txn that changes nothing. A sync would not do: decision 50 needs a txn that is on the
 * disks of a quorum. The client must own no ephemeral znode, or its server takes the request for a renewal, and may
 * not log it.
 *
 * @throws the client's errors, or MembershipError if the server is not part of an ensemble
 */
export async function readCurrentMembers(client: Client): Promise<CurrentMembers> {
  await client.multi([op.check(CONFIG_PATH)]);
  const { text } = await client.config();
  if (text === "") throw new MembershipError("the server is standalone, and has no members");
  return { membership: parseValidatedMembership(text), zxid: client.lastZxid };
}

/** Makes one reconfig, unless the configuration has changed since `from`. Resolves with the new one. */
export async function submitEdit(client: Client, from: Membership, edit: MemberEdit): Promise<Membership> {
  const { text } = await client.reconfig({
    joining: edit.joining.map((server) => `server.${server.id}=${formatServerLine(server)}`),
    leaving: edit.leaving.map(String),
    fromConfig: from.version,
  });
  return parseValidatedMembership(text);
}

/** Whether a reconfig was rejected only because another one came first. */
export function isOvertaken(error: unknown): boolean {
  return error instanceof KeeperError && ["BADVERSION", "RECONFIGINPROGRESS"].includes(error.code);
}
