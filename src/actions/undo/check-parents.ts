import { KeeperError } from "../../client/index.ts";
import type { HistoryLine } from "../../protocol/history.ts";
import { childOf, parentOf } from "../../protocol/path.ts";
import { splitAclEntry } from "../acl-entry.ts";
import { clientTarget } from "../import/client-target.ts";
import { aclToEntries } from "../znode-values.ts";
import type { UndoClient } from "./undo-plan.ts";

const DENIED =
  "the ACL of its parent does not let you create it. Log in as a user who may, or as the super user";
const BELOW_DENIED = "you may not create an ancestor of it";

/** A znode that the plan creates. `top` is its highest ancestor that is missing too, or the znode itself. */
interface Planned {
  readonly acl: readonly string[];
  readonly top: string;
  readonly isLeftOut: boolean;
}

/** Turns each create that its parent's ACL would reject into a conflict, so that an undo does not stop there midway. */
export async function* checkParents(
  lines: AsyncIterable<HistoryLine>,
  client: UndoClient,
): AsyncIterable<HistoryLine> {
  const permissions = new CreatePermissions(client);
  const changedAcls = new Set<string>();
  const planned = new Map<string, Planned>();
  for await (const line of lines) {
    if (line.type === "step" && line.op === "setACL") changedAcls.add(line.path);
    if (line.type !== "step" || line.op !== "create") {
      yield line;
      continue;
    }
    const { path } = line;
    const parent = planned.get(parentOf(path)!);
    let reason: string | undefined;
    if (parent?.isLeftOut) reason = BELOW_DENIED;
    else if (parent !== undefined) reason = (await permissions.belowPlanned(parent)) ? undefined : DENIED;
    // The schedule decides which of a parent's two ACLs applies, and adds CREATE for its administrators.
    else if (!changedAcls.has(parentOf(path)!) && !(await permissions.belowExisting(path))) reason = DENIED;
    const acl = line.after!.acl;
    planned.set(path, { acl, top: parent?.top ?? path, isLeftOut: reason !== undefined });
    yield reason === undefined ? line : { type: "conflict", path, reason };
  }
}

/**
 * Only the server knows its schemes and super users, so it is probed with a multi that is rolled back, once per ACL.
 */
class CreatePermissions {
  readonly #client: UndoClient;
  readonly #byAcl = new Map<string, boolean>();
  readonly #byParent = new Map<string, boolean>();

  constructor(client: UndoClient) {
    this.#client = client;
  }

  /** The parent's ACL is tried on a placeholder at the top of the missing subtree. */
  async belowPlanned({ acl, top }: Planned): Promise<boolean> {
    const answer = await this.#probeCreate(acl, [{ path: top, acl }, { path: childOf(top, "trial") }]);
    // The placeholder fails if the undo has yet to restore the ACL above it. Then only the ACL's entries can decide.
    return answer ?? creatorsOf(acl).length > 0;
  }

  async belowExisting(path: string): Promise<boolean> {
    const parent = parentOf(path)!;
    if (!this.#byParent.has(parent)) {
      const acl = await this.#client.getAcl(parent).then(
        ({ acl }) => aclToEntries(acl),
        (error: unknown) => {
          if (error instanceof KeeperError) return undefined;
          throw error;
        },
      );
      this.#byParent.set(parent, (await this.#probeCreate(acl, [{ path }])) ?? true);
    }
    return this.#byParent.get(parent)!;
  }

  /** Whether `acl` permits the last of the creates. Undefined if they fail for another reason. */
  async #probeCreate(
    acl: readonly string[] | undefined,
    creates: readonly { path: string; acl?: readonly string[] }[],
  ): Promise<boolean | undefined> {
    if (acl !== undefined && creatorsOf(acl).includes("world")) return true;
    const key = JSON.stringify(acl ?? creates);
    if (this.#byAcl.has(key)) return this.#byAcl.get(key);
    const rejection = await clientTarget(this.#client).trial(
      creates.map((each) => ({ ...each, data: null })),
    );
    if (rejection !== null && (rejection.code !== "NOAUTH" || rejection.index < creates.length - 1))
      return undefined;
    this.#byAcl.set(key, rejection === null);
    return rejection === null;
  }
}

/** The schemes of the entries that grant CREATE. */
function creatorsOf(acl: readonly string[]): string[] {
  return acl
    .flatMap((entry) => splitAclEntry(entry) ?? [])
    .flatMap(({ scheme, perms }) => (perms.includes("c") ? scheme : []));
}
