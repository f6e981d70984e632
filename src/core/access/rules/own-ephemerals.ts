// No rule hides a session's own ephemerals from it. A client that missed the deletion of one would keep acting as the
// leader or the holder of a lock.
import { OpCode } from "../../../protocol/opcode.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { LoggedTxn, TxnBody } from "../../../protocol/txn.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { NO_NODE } from "../../tree/tree-types.ts";

/** The session that owns the ephemeral znode at this path, if there is one. */
export function ownerAt(tree: DataTree, path: string): SessionId | undefined {
  const node = tree.lookup(path);
  return node !== NO_NODE && tree.ownerKind(node) === "session" ? tree.ephemeralOwner(node) : undefined;
}

/** The owners of the ephemerals that a txn is about to delete, by path. */
export function ownersDeletedBy(tree: DataTree, body: TxnBody): Map<string, SessionId> | undefined {
  let owners: Map<string, SessionId> | undefined;
  for (const part of body.type === OpCode.multi ? body.txns : [body]) {
    if (part.type !== OpCode.delete || part.path === null) continue;
    const owner = ownerAt(tree, part.path);
    if (owner !== undefined) (owners ??= new Map()).set(part.path, owner);
  }
  return owners;
}

const LOSSES_PER_SESSION_MAX = 1000;

/**
 * Remembers which ephemerals of each session another one has deleted, for a client that was disconnected then. To
 * report every missing znode instead would reveal what exists in a restricted subtree.
 */
export class LostEphemerals {
  readonly #tree: DataTree;
  /** The hashes of the paths, for each session whose losses are all known. */
  readonly #bySession = new Map<string, number[]>();

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  /** Call it before the txn is applied. */
  record({ header: { clientId }, body }: LoggedTxn): void {
    // A fuzzy tree may already lack the znodes that the following txns delete.
    if (body.type === OpCode.createSession && this.#tree.digests.fuzzyUntil === undefined)
      this.#bySession.set(clientId.key, []);
    if (body.type === OpCode.closeSession) this.#bySession.delete(clientId.key);
    if (body.type !== OpCode.delete && body.type !== OpCode.multi) return;
    for (const [path, owner] of ownersDeletedBy(this.#tree, body) ?? []) {
      const count = owner.equals(clientId)
        ? 0
        : (this.#bySession.get(owner.key)?.push(this.#tree.hashOf(path)) ?? 0);
      if (count > LOSSES_PER_SESSION_MAX) this.#bySession.delete(owner.key);
    }
  }

  /** Whether a global session may have owned this path. In doubt it has, as for a session from a snapshot. */
  mayInclude(session: SessionId, path: string): boolean {
    return this.#bySession.get(session.key)?.includes(this.#tree.hashOf(path)) ?? true;
  }
}
