import { type Client, Perms } from "../../client/index.ts";
import { type HistoryLine, MAY_BE_ONLY_COPY } from "../../protocol/history.ts";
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

/**
 * Turns each create that its parent's ACL would reject into a conflict, so that an undo does not stop there midway.
 * @param isOperation whether the plan reverts one operation. That may be a move, so its deletes need all its creates.
 */
export async function* checkParents(
  lines: AsyncIterable<HistoryLine>,
  client: Client,
  isOperation = false,
): AsyncIterable<HistoryLine> {
  const permissions = new Permissions(client);
  const changedAcls = new Set<string>();
  const planned = new Map<string, Planned>();
  let keepsCopies = false;
  for await (const line of lines) {
    if (keepsCopies && line.type === "step" && line.op === "delete") {
      yield { type: "conflict", path: line.path, reason: MAY_BE_ONLY_COPY };
      continue;
    }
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
    keepsCopies ||= isOperation && reason !== undefined;
    planned.set(path, {
      acl: line.after!.acl,
      near: parent?.near ?? parentPath,
      isLeftOut: reason !== undefined,
    });
    yield reason === undefined ? line : { type: "conflict", path, reason };
  }
}
