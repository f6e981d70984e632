import { readBulkMulti } from "../../../protocol/bulk-multi.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { ChildrenPageRequest } from "../../../protocol/operations/bulk/reads.ts";
import { CreateRequest, DeleteRequest } from "../../../protocol/records/proto.ts";
import { isEphemeralFlags } from "../../operations/create-flags.ts";
import { REQUEST_HEADER_BYTES, type Request } from "../connections/connection.ts";

/** The header of one operation of a multi: type, done and error. */
const PART_HEADER_BYTES = 9;

/** One operation of a request, as far as rules are concerned. */
export interface RequestPart {
  /** Undefined if the request cannot be decoded. */
  readonly type?: number;
  /** Those of a create. */
  readonly flags?: number | undefined;
  readonly path: string | undefined;
  /** What it leaves behind if it succeeds. */
  readonly adds?: "watches" | "ephemerals" | undefined;
}

const WITHOUT_PATH: readonly RequestPart[] = [{ path: undefined }];

/** The path of a request, or of the first operation of a multi. Undefined if it has none or is malformed. */
export function firstPathOf(request: Request): string | undefined {
  const { type } = request.operation;
  if (!hasPath(type)) return undefined;
  return decode(request, undefined, (reader) => {
    if (isMulti(type)) reader.position += PART_HEADER_BYTES;
    return reader.readString() ?? undefined;
  });
}

/** The operations of a request. There is always at least one. */
export function partsOfRequest(request: Request): readonly RequestPart[] {
  const { type } = request.operation;
  if (!hasPath(type)) return [{ type, path: undefined }];
  return decode(request, WITHOUT_PATH, (reader) => {
    if (!isMulti(type)) return [partOf(type, readSingle(type, reader))];
    const { ops } = readBulkMulti(reader);
    return ops.length === 0 ? [{ type, path: undefined }] : ops.map((op) => partOf(op.type, op));
  });
}

/** Client libraries send these on their own. One whose setWatches failed would silently lose its watches. */
export function isSentByLibrary({ operation: { type } }: Request): boolean {
  return (
    type === OpCode.ping ||
    type === OpCode.closeSession ||
    type === OpCode.setWatches ||
    type === OpCode.setWatches2
  );
}

interface Deletion {
  readonly path: string | null;
  readonly version: number;
}

/** The operations of a delete, or of a multi that only deletes. Any other request has none. */
export function deletionsOf(request: Request): readonly Deletion[] {
  return decode<readonly Deletion[]>(request, [], (reader) => {
    if (request.operation.type === OpCode.delete) return [DeleteRequest.read(reader)];
    const ops = request.operation.type === OpCode.multi ? readBulkMulti(reader).ops : [];
    const deletions = ops.flatMap((op) => (op.type === OpCode.delete ? [op] : []));
    return deletions.length === ops.length ? deletions : [];
  });
}

interface Arguments {
  readonly path: string | null;
  readonly watch?: boolean;
  readonly flags?: number;
}

function partOf(type: number, { path, watch, flags }: Arguments): RequestPart {
  const isEphemeral = flags !== undefined && isEphemeralFlags(flags);
  return {
    type,
    flags,
    path: path ?? undefined,
    adds: watch ? "watches" : isEphemeral ? "ephemerals" : undefined,
  };
}

function readSingle(type: number, reader: JuteReader): Arguments {
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createIfNotExists:
    case OpCode.createTTL:
      return CreateRequest.read(reader);
    case OpCode.exists:
    case OpCode.getData:
    case OpCode.getChildren:
    case OpCode.getChildren2:
    case OpCode.filteredList:
    case OpCode.listWithData:
      return { path: reader.readString(), watch: reader.readBoolean() };
    case OpCode.getChildrenPaginated:
      return ChildrenPageRequest.read(reader);
    default:
      return { path: reader.readString(), watch: type === OpCode.addWatch };
  }
}

function isMulti(type: number): boolean {
  return type === OpCode.multi || type === OpCode.multiRead;
}

function hasPath(type: number): boolean {
  switch (type) {
    case OpCode.ping:
    case OpCode.createSession:
    case OpCode.closeSession:
    case OpCode.setWatches:
    case OpCode.setWatches2:
    case OpCode.whoAmI:
    case OpCode.reconfig:
      return false;
    default:
      return true;
  }
}

function decode<T>({ frame }: Request, otherwise: T, read: (reader: JuteReader) => T): T {
  const reader = new JuteReader(frame, frame.length);
  reader.position = REQUEST_HEADER_BYTES;
  try {
    return read(reader);
  } catch (error) {
    if (error instanceof JuteError) return otherwise;
    throw error;
  }
}
