import { unreachable } from "../base/invariant.ts";
import { ErrorCode } from "./error-code.ts";
import { JuteError, type JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";
import { checkStat } from "./operations/bulk/reads.ts";
import { removeRecursive } from "./operations/bulk/writes.ts";
import { check } from "./operations/check.ts";
import { create, create2, createContainer, createTTL } from "./operations/create.ts";
import { delete as deleteOperation } from "./operations/delete.ts";
import { getChildren } from "./operations/get-children.ts";
import { getData } from "./operations/get-data.ts";
import { NoOperation, type Operation } from "./operations/operation.ts";
import { setData } from "./operations/set-data.ts";
import { buffer, type Codec, readWithType, ustring, type ValueOf, vector } from "./record.ts";
import { Stat } from "./records/data.ts";
import type {
  CheckVersionRequest,
  CreateRequest,
  CreateTTLRequest,
  DeleteRequest,
  GetChildrenRequest,
  GetDataRequest,
  SetDataRequest,
} from "./records/proto.ts";
import { readStat } from "./stat-reader.ts";

/**
 * Codecs for multi and multiRead (client-protocol 3.3). Requests and responses are lists without a count. Each element
 * follows a MultiHeader (`int type, boolean done, int err`), and a header with done = true ends the list.
 */

type CreateOpCode = typeof create.opcode | typeof create2.opcode | typeof createContainer.opcode;

/** One operation of a multi or multiRead. A read has a watch flag on the wire, but the server ignores it. */
export type MultiOp =
  | ({ readonly type: CreateOpCode } & ValueOf<typeof CreateRequest>)
  | ({ readonly type: typeof createTTL.opcode } & ValueOf<typeof CreateTTLRequest>)
  | ({ readonly type: typeof deleteOperation.opcode } & ValueOf<typeof DeleteRequest>)
  | ({ readonly type: typeof setData.opcode } & ValueOf<typeof SetDataRequest>)
  | ({ readonly type: typeof check.opcode } & ValueOf<typeof CheckVersionRequest>)
  | ({ readonly type: typeof getData.opcode } & ValueOf<typeof GetDataRequest>)
  | ({ readonly type: typeof getChildren.opcode } & ValueOf<typeof GetChildrenRequest>);

export type MultiKind = "write" | "read";

export interface MultiRequest {
  /** Whether the operations are reads or writes, regardless of the request's opcode. Undefined for an empty list. */
  readonly kind: MultiKind | undefined;
  readonly ops: readonly MultiOp[];
}

/** The operations that a list may contain, by opcode. */
export type PartTable = ReadonlyMap<number, { readonly kind: MultiKind; readonly codec: Codec<object> }>;

export function partsOf(kind: MultiKind, operations: readonly Operation[]): PartTable {
  return new Map(
    operations.map(({ opcode, request }) => [opcode, { kind, codec: request as Codec<object> }]),
  );
}

export const APACHE_PARTS: PartTable = new Map([
  ...partsOf("write", [create, create2, createContainer, createTTL, deleteOperation, setData, check]),
  ...partsOf("read", [getData, getChildren]),
]);

/** The size of a MultiHeader: `int type, boolean done, int err`. */
export const MULTI_HEADER_BYTES = 9;

function writeHeader(writer: JuteWriter, type: number, isDone: boolean, err: number): void {
  writer.writeInt(type);
  writer.writeBoolean(isDone);
  writer.writeInt(err);
}

/**
 * Reads the body of a multi or multiRead. The type and err of the final header are ignored.
 * @throws {@link JuteError} if an operation is not allowed in a multi, reads and writes are mixed, or the final header
 * is missing
 */
export function readMultiRequest(reader: JuteReader): MultiRequest {
  return readParts<MultiOp>(reader, APACHE_PARTS);
}

export function readParts<Op>(
  reader: JuteReader,
  table: PartTable,
): { kind: MultiKind | undefined; ops: Op[] } {
  const ops: Op[] = [];
  let kind: MultiKind | undefined;
  for (;;) {
    const type = reader.readInt();
    const isDone = reader.readBoolean();
    reader.readInt();
    if (isDone) return { kind, ops };
    const op = table.get(type);
    if (op === undefined) throw new JuteError(`operation type ${type} in a multi`);
    if (kind !== undefined && kind !== op.kind) throw new JuteError("reads and writes in one multi");
    kind = op.kind;
    ops.push(readWithType(op.codec, reader, type) as Op);
  }
}

export function writeMultiRequest(writer: JuteWriter, ops: readonly MultiOp[]): void {
  writeParts(writer, ops, APACHE_PARTS);
}

export function writeParts(
  writer: JuteWriter,
  ops: readonly { readonly type: number }[],
  table: PartTable,
): void {
  for (const op of ops) {
    writeHeader(writer, op.type, false, -1);
    table.get(op.type)!.codec.write(writer, op);
  }
  writeHeader(writer, -1, true, -1);
}

/**
 * The result of one operation. Results are in the order of the operations. In a failed multi every result is an error:
 * 0 before the failed operation, its own error code, and RUNTIMEINCONSISTENCY after it.
 */
export type MultiResult =
  | { readonly type: typeof create.opcode; readonly path: string | null }
  | { readonly type: typeof create2.opcode; readonly path: string | null; readonly stat: Stat }
  | { readonly type: typeof deleteOperation.opcode | typeof check.opcode }
  | { readonly type: typeof setData.opcode; readonly stat: Stat }
  | { readonly type: typeof getData.opcode; readonly data: Uint8Array | null; readonly stat: Stat }
  | { readonly type: typeof getChildren.opcode; readonly children: readonly (string | null)[] | null }
  | { readonly type: typeof NoOperation.error; readonly err: number };

const children = vector(ustring);

/** Appends the header and the body of one result. */
export function writeMultiResult(writer: JuteWriter, result: MultiResult): void {
  writeHeader(writer, result.type, false, result.type === NoOperation.error ? result.err : ErrorCode.OK);
  switch (result.type) {
    case create.opcode:
      writer.writeString(result.path);
      break;
    case create2.opcode:
      writer.writeString(result.path);
      Stat.write(writer, result.stat);
      break;
    case deleteOperation.opcode:
    case check.opcode:
      break;
    case setData.opcode:
      Stat.write(writer, result.stat);
      break;
    case getData.opcode:
      writer.writeBuffer(result.data);
      Stat.write(writer, result.stat);
      break;
    case getChildren.opcode:
      children.write(writer, result.children);
      break;
    case NoOperation.error:
      writer.writeInt(result.err);
      break;
    default:
      unreachable(result, "multi result");
  }
}

/** Appends the header of one result, for a caller that writes the body itself. */
export function writePartHeader(writer: JuteWriter, type: number, err: number): void {
  writeHeader(writer, type, false, err);
}

/** Appends the end of a list of results. */
export function writeMultiEnd(writer: JuteWriter): void {
  writeHeader(writer, -1, true, -1);
}

export function writeMultiResponse(writer: JuteWriter, results: readonly MultiResult[]): void {
  for (const result of results) writeMultiResult(writer, result);
  writeMultiEnd(writer);
}

function readMultiResult(reader: JuteReader, type: number): MultiResult {
  switch (type) {
    case create.opcode:
      return { type, path: reader.readString() };
    case create2.opcode:
      return { type, path: reader.readString(), stat: readStat(reader) };
    case deleteOperation.opcode:
    case check.opcode:
      return { type };
    case checkStat.opcode:
      return { type: check.opcode };
    case removeRecursive.opcode:
      return { type: deleteOperation.opcode };
    case setData.opcode:
      return { type, stat: readStat(reader) };
    case getData.opcode:
      return { type, data: buffer.read(reader), stat: readStat(reader) };
    case getChildren.opcode:
      return { type, children: children.read(reader) };
    case NoOperation.error:
      return { type, err: reader.readInt() };
    default:
      throw new JuteError(`result type ${type} in a multi response`);
  }
}

/** Reads the body of the reply to a multi or multiRead. @throws {@link JuteError} */
export function readMultiResponse(reader: JuteReader): readonly MultiResult[] {
  const results: MultiResult[] = [];
  while (reader.remaining >= MULTI_HEADER_BYTES) {
    const type = reader.readInt();
    const isDone = reader.readBoolean();
    reader.readInt();
    if (isDone) return results;
    results.push(readMultiResult(reader, type));
  }
  throw new JuteError(`a multi response of ${results.length} results without its end`);
}

/** The most operations that Apache 3.10 accepts in one multiRead by default. */
export const MULTI_READ_OPS_MAX = 1000;
