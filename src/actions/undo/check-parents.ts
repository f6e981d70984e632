import { type Client, Perms } from "../../client/index.ts";
import type { HistoryLine } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import { Permissions } from "../permissions.ts";
import { aclFromEntries } from "../znode-values.ts";

const DENIED =
  "the ACL of its parent does not let you create it. Log in as a user who may, or as the super user";
const BELOW_DENIED = "you may not create an ancestor of it";

/** A znode that the plan creates. `near` is its nearest ancestor that exists. */
interface Planned {
  readonly acl: readonly string[];
  readonly near: string;
  readonly isLeftOut: boolean;
}

/** Turns each create that its parent's ACL would reject into a conflict, so that an undo does not stop there midway. */
export async function* checkParents(
  lines: AsyncIterable<HistoryLine>,
  client: Client,
): AsyncIterable<HistoryLine> {
  const permissions = new Permissions(client);
  const changedAcls = new Set<string>();
  const planned = new Map<string, Planned>();
  for await (const line of lines) {
    if (line.type === "step" && line.op === "setACL") changedAcls.add(line.path);
    if (line.type !== "step" || line.op !== "create") {
      yield line;
      continue;
    }
    const { path } = line;
    const parentPath = parentOf(path)!;
    const parent = planned.get(parentPath);
    let reason: string | undefined;
    if (parent?.isLeftOut) reason = BELOW_DENIED;
    else if (parent !== undefined) {
      if (!(await permissions.wouldGrant(aclFromEntries(parent.acl), Perms.create, parent.near)))
        reason = DENIED;
    }
    // The schedule decides which of a parent's two ACLs applies, and adds CREATE for its administrators.
    else if (!changedAcls.has(parentPath) && !(await permissions.allows({ type: "create", path })))
      reason = DENIED;
    planned.set(path, {
      acl: line.after!.acl,
      near: parent?.near ?? parentPath,
      isLeftOut: reason !== undefined,
    });
    yield reason === undefined ? line : { type: "conflict", path, reason };
  }
}
