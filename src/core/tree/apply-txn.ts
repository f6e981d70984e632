import { CONTAINER_OWNER, TTL_MS_MAX, ttlOwner } from "../../protocol/ephemeral-owner.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { TxnHeader } from "../../protocol/records/txn.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import type { ChangeResult, TreeChanges } from "./tree-changes.ts";
import type { ChangeSink, DataTreeOptions, NodeRef, Prepared, TxnResult } from "./tree-types.ts";

/** Replaces a null path, which a leader never logs. It matches no znode, whereas "" would match the root. */
const NO_PATH = "null";

/** The parts of the tree that {@link TxnApplier} uses. */
export interface TxnApplierDeps {
  readonly changes: TreeChanges;
  readonly options: DataTreeOptions;
  /** The Stat for the reply to a write. */
  stat(row: NodeRef, path: string | null): Stat;
  ephemeralsOf(session: SessionId): readonly string[];
}

/** Applies a txn of any type to the tree. Live commits and log replay both use this code. */
export class TxnApplier {
  readonly #parts: TxnApplierDeps;
  readonly #changes: TreeChanges;

  constructor(parts: TxnApplierDeps) {
    this.#parts = parts;
    this.#changes = parts.changes;
  }

  apply(header: TxnHeader, body: TxnBody, sink: ChangeSink): TxnResult {
    switch (body.type) {
      case OpCode.create:
      case OpCode.create2: {
        const hi = body.ephemeral ? header.clientId.hi : 0;
        const lo = body.ephemeral ? header.clientId.lo : 0;
        return this.#create(header, body, hi, lo, sink);
      }
      case OpCode.createContainer:
        return this.#create(header, body, CONTAINER_OWNER.hi, CONTAINER_OWNER.lo, sink);
      case OpCode.createTTL: {
        // Apache can log a txn with an invalid TTL, and then crashes on it at every startup (client-protocol 15 #1).
        if (!(body.ttl >= 1 && body.ttl <= TTL_MS_MAX)) return failed(body, ErrorCode.BADARGUMENTS);
        const owner = ttlOwner(body.ttl);
        return this.#create(header, body, owner.hi, owner.lo, sink);
      }
      case OpCode.delete:
      case OpCode.deleteContainer: {
        const row = this.#changes.delete(body.path ?? NO_PATH, header.zxid, sink);
        return row < 0 ? failed(body, row) : result(body.type, 0, body.path, null, null);
      }
      case OpCode.setData:
      case OpCode.reconfig: {
        const { path, data, version } = body;
        const row = this.#changes.setData(
          path ?? NO_PATH,
          data,
          version,
          header.zxid,
          header.time,
          sink,
          (body as Prepared).contentCrc,
        );
        return this.#changed(body, row);
      }
      case OpCode.setACL:
        return this.#changed(body, this.#changes.setAcl(body.path ?? NO_PATH, body.acl, body.version));
      case OpCode.closeSession:
        this.#closeSession(header, body.paths2Delete, sink);
        return result(body.type, 0, null, null, null);
      case OpCode.check:
        return result(body.type, 0, body.path, null, null);
      case OpCode.error:
        return result(body.type, body.err, null, null, null);
      case OpCode.createSession:
        return result(body.type, 0, null, null, null);
      case OpCode.multi:
        return this.#multi(header, body.txns, sink);
    }
  }

  #create(
    header: TxnHeader,
    body: Extract<TxnBody, { readonly parentCVersion: number }>,
    ownerHi: number,
    ownerLo: number,
    sink: ChangeSink,
  ): TxnResult {
    const row = this.#changes.create(
      body.path ?? NO_PATH,
      body.data,
      body.acl,
      ownerHi,
      ownerLo,
      body.parentCVersion,
      header.zxid,
      header.time,
      sink,
      (body as Prepared).contentCrc,
    );
    return this.#changed(body, row);
  }

  #changed(body: TxnBody & { readonly path: string | null }, row: ChangeResult): TxnResult {
    return row < 0
      ? failed(body, row)
      : result(body.type, 0, body.path, this.#parts.stat(row, body.path), null);
  }

  /** Applies a multi. An operation can fail here only in replay over a fuzzy snapshot, so the others still run. */
  #multi(header: TxnHeader, txns: readonly TxnBody[], sink: ChangeSink): TxnResult {
    const isRejected = txns.some((part) => part.type === OpCode.error);
    const parts = isRejected ? rejectedParts(txns) : txns.map((part) => this.apply(header, part, sink));
    const err = parts.find((part) => part.err !== 0)?.err ?? 0;
    return result(OpCode.multi, err, null, null, parts);
  }

  /** Deletes the paths listed in the txn, whoever owns them now, and then the session's remaining ephemerals. */
  #closeSession(header: TxnHeader, listed: readonly (string | null)[] | null, sink: ChangeSink): void {
    const { clientId: session, zxid } = header;
    if (listed !== null && !this.#changes.areEphemeralsOf(session, listed)) {
      for (const path of listed) this.#changes.delete(path ?? NO_PATH, zxid, sink);
      const paths = this.#parts.ephemeralsOf(session);
      if (paths.length === 0) return;
      this.#parts.options.onReport?.({ kind: "ephemeralsMissingInTxn", session, zxid, paths });
    }
    this.#changes.deleteEphemerals(session, zxid, sink);
  }
}

/**
 * Builds the results of a rejected multi, of which nothing is applied. Operations without an error of their own report
 * OK before the failed one and RUNTIMEINCONSISTENCY after it.
 */
function rejectedParts(txns: readonly TxnBody[]): TxnResult[] {
  let isBehind = false;
  return txns.map((part) => {
    if (part.type === OpCode.error) {
      isBehind = true;
      return result(OpCode.error, part.err, null, null, null);
    }
    return result(OpCode.error, isBehind ? ErrorCode.RUNTIMEINCONSISTENCY : ErrorCode.OK, null, null, null);
  });
}

function failed(body: TxnBody & { readonly path: string | null }, err: number): TxnResult {
  return result(body.type, err, body.path, null, null);
}

/** Builds a result. All results are created here so that they have the same object shape. */
function result(
  type: number,
  err: number,
  path: string | null,
  stat: Stat | null,
  parts: readonly TxnResult[] | null,
): TxnResult {
  return { type, err, path, stat, parts };
}
