import { readBulkMulti } from "../../../protocol/bulk-multi.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { byOpcode } from "../../../protocol/operations/by-opcode.ts";
import { CreateRequest, SetACLRequest } from "../../../protocol/records/proto.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { type AccessControl, aclToText, maskAcl } from "../../auth/acl.ts";
import { SUPER_SCHEME } from "../../auth/auth-scheme.ts";
import { znodeTypeName } from "../../operations/create-flags.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { TxnResult } from "../../tree/tree-types.ts";
import { REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { ServerOptions } from "../server-options.ts";

/** What the audit log calls an operation; undefined for one that is not in it. */
const auditedOf = byOpcode(({ audit }) => audit);

/** Creates the audit log's events for applied txns (operations 4.1). Reads are never audited. */
export class AuditTrail {
  readonly #isEnabled: boolean;
  readonly #recordsClients: boolean;
  readonly #ca: AccessControl;
  readonly #outbox: Outbox;

  constructor(options: ServerOptions, ca: AccessControl, outbox: Outbox) {
    this.#isEnabled = options.auditEnabled;
    this.#recordsClients = options.recordsClients === true;
    this.#ca = ca;
    this.#outbox = outbox;
  }

  /** Call it before the txn is applied. The closeSession of a large session does not list what it deletes. */
  applying(request: Request, body: TxnBody, tree: DataTree): void {
    if (this.#isEnabled && body.type === OpCode.closeSession)
      this.#sessionClosed(request, body.paths2Delete ?? tree.ephemeralPathsOf(request.sessionId));
  }

  applied(request: Request, body: TxnBody, result: TxnResult): void {
    if (body.type === OpCode.closeSession) return;
    const isSuccess = result.err === ErrorCode.OK;
    if (!this.#isEnabled) {
      if (this.#recordsClients && isSuccess) this.#write(request, body.type, true, undefined, {});
    } else if (body.type === OpCode.multi && isSuccess) this.#multi(request, body.txns, result.parts ?? []);
    else if (auditedOf(request.operation.type) !== undefined) {
      const requested = argumentsOf(request);
      this.#write(request, request.operation.type, isSuccess, result.path ?? requested.path, requested);
    }
  }

  /** A line for each part. Checks change nothing, and ACLs cannot be set in a multi. */
  #multi(request: Request, txns: readonly TxnBody[], results: readonly TxnResult[]): void {
    const types = request.operation.type === OpCode.multi ? requestedTypes(request) : undefined;
    for (const [at, { type }] of txns.entries()) {
      const path = results[at]?.path ?? undefined;
      if (type !== OpCode.check) this.#write(request, type, true, path, { znodeType: types?.get(path) });
    }
  }

  #write(
    request: Request,
    type: number,
    isSuccess: boolean,
    znode: string | undefined,
    requested: CallArguments,
  ): void {
    const operation = auditedOf(type);
    if (operation === undefined || request.session === null) return;
    // A superuser also has the identity with which it has logged in.
    const names = request.ids
      .filter(({ scheme }) => scheme !== SUPER_SCHEME)
      .map((id) => this.#ca.userName(id))
      .filter((name) => name.trim() !== "");
    this.#outbox.event({
      kind: "audit",
      operation,
      result: isSuccess ? "success" : "failure",
      session: request.sessionId,
      user: names.length === 0 ? undefined : names.join(","),
      ip: request.connection?.peerAddress,
      znode,
      znodeType: operation === "create" ? requested.znodeType : undefined,
      acl: requested.acl,
      ...(request.connection?.isSecure && { isEncrypted: true }),
      ...(request.connection?.clientName && { clientName: request.connection.clientName }),
    });
  }

  #sessionClosed(request: Request, paths: Iterable<string | null>): void {
    for (const path of paths) {
      this.#outbox.event({
        kind: "audit",
        operation: "ephemeralZNodeDeletionOnSessionCloseOrExpire",
        result: "success",
        session: request.sessionId,
        user: undefined,
        ip: undefined,
        znode: path ?? undefined,
        znodeType: undefined,
        acl: undefined,
      });
    }
  }
}

/** The audited fields of a request. */
interface CallArguments {
  readonly path?: string | undefined;
  readonly znodeType?: string | undefined;
  readonly acl?: string | undefined;
}

/** Reads the audited fields. A request that cannot be decoded has none. */
function argumentsOf(request: Request): CallArguments {
  const { type } = request.operation;
  return decoded(request, {}, (reader) => {
    switch (auditedOf(type)) {
      case "multiOperation": {
        // Apache names no znode, but has no recursive removal either.
        const removal = readBulkMulti(reader).ops.find((op) => op.type === OpCode.removeRecursive);
        return { path: removal?.path ?? undefined };
      }
      case "reconfig":
        return {};
      case "setAcl": {
        const { path, acl } = SetACLRequest.read(reader);
        return { path: path ?? undefined, acl: aclToText(maskAcl(acl ?? [])) };
      }
      case "create": {
        // The TTL that may follow the flags is not audited.
        const { path, flags } = CreateRequest.read(reader);
        return { path: path ?? undefined, znodeType: znodeTypeName(type, flags) };
      }
      default:
        return { path: reader.readString() ?? undefined };
    }
  });
}

/**
 * The types of the znodes that a multi creates, by requested path. As in Apache, no type is logged for a sequential
 * znode, whose final path differs, or for one with a TTL.
 */
function requestedTypes(request: Request): ReadonlyMap<string | undefined, string> {
  return decoded(request, new Map(), (reader) => {
    const types = new Map<string | undefined, string>();
    for (const op of readBulkMulti(reader).ops) {
      if ("flags" in op && op.type !== OpCode.createTTL)
        types.set(op.path ?? undefined, znodeTypeName(op.type, op.flags));
    }
    return types;
  });
}

function decoded<T>(request: Request, otherwise: T, read: (reader: JuteReader) => T): T {
  const reader = new JuteReader(request.frame, request.frame.length);
  reader.position = REQUEST_HEADER_BYTES;
  try {
    return read(reader);
  } catch (error) {
    if (error instanceof JuteError) return otherwise;
    throw error;
  }
}
