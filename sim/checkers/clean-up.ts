import { OpCode } from "../../src/protocol/opcode.ts";
import { parentOf } from "../../src/protocol/path.ts";
import { decodeTxn, type TxnBody } from "../../src/protocol/txn.ts";
import type { Checker, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** A container or a TTL znode. */
interface Expiring {
  /** It is undefined for a container. */
  readonly ttlMs: number | undefined;
  readonly children: Set<string>;
  modifiedMs: number;
  hasHadChild: boolean;
}

/**
 * client-protocol 4.5: at its place in the history, each deletion by the clean-up meets an emptied container or an
 * expired TTL znode. After the faults, none of those remains. It assumes short TTLs, and no ephemeral children.
 */
export class CleanUp implements Checker {
  readonly name = "clean-up";
  readonly kinds = ["committed", "settled"] as const;
  readonly #znodes = new Map<string, Expiring>();

  see(seen: Observation): string | undefined {
    if (seen.kind === "settled") return this.#leftOver();
    if (seen.kind !== "committed") return undefined;
    for (const { zxid, bytes } of seen.txns) {
      const { header, body } = decodeTxn(bytes);
      if (body.type === OpCode.deleteContainer) {
        const reason = reasonToKeep(this.#znodes.get(body.path!), header.time);
        if (reason !== undefined) return `${show(zxid)} deletes ${body.path}, which ${reason}`;
      }
      this.#apply(body, header.time);
    }
    return undefined;
  }

  #leftOver(): string | undefined {
    for (const [path, { ttlMs, children, hasHadChild }] of this.#znodes)
      if (children.size === 0 && (ttlMs !== undefined || hasHadChild)) return `${path} is never deleted`;
    return undefined;
  }

  #apply(body: TxnBody, timeMs: number): void {
    if (body.type === OpCode.multi) for (const part of body.txns) this.#apply(part, timeMs);
    if (!("path" in body) || body.path === null) return;
    const { path } = body;
    const parent = this.#znodes.get(parentOf(path) ?? "");
    if (body.type === OpCode.delete || body.type === OpCode.deleteContainer) {
      this.#znodes.delete(path);
      parent?.children.delete(path);
    } else if (body.type === OpCode.setData) {
      const znode = this.#znodes.get(path);
      if (znode !== undefined) znode.modifiedMs = timeMs;
    } else if ("parentCVersion" in body) {
      if (parent !== undefined) {
        parent.children.add(path);
        parent.hasHadChild = true;
      }
      const ttlMs = body.type === OpCode.createTTL ? body.ttl : undefined;
      if (ttlMs !== undefined || body.type === OpCode.createContainer)
        this.#znodes.set(path, { ttlMs, children: new Set(), modifiedMs: timeMs, hasHadChild: false });
    }
  }
}

function reasonToKeep(znode: Expiring | undefined, timeMs: number): string | undefined {
  if (znode === undefined) return "is neither a container nor a TTL znode";
  if (znode.children.size > 0) return "has children";
  if (znode.ttlMs === undefined) return znode.hasHadChild ? undefined : "has never had a child";
  const ageMs = timeMs - znode.modifiedMs;
  // A znode with a date in the future expires by the leader's monotonic clock, which no txn shows.
  return ageMs >= 0 && ageMs <= znode.ttlMs
    ? `was written ${ageMs} ms before, with a TTL of ${znode.ttlMs} ms`
    : undefined;
}
