import { invariant } from "../base/invariant.ts";
import { JuteError, JuteReader } from "./jute-reader.ts";
import { JuteWriter } from "./jute-writer.ts";
import { OpCode } from "./opcode.ts";
import { byOpcode } from "./operations/by-opcode.ts";
import type { OPERATIONS, OperationName } from "./operations/index.ts";
import { type Codec, int, readWithType } from "./record.ts";
import { CreateTxnV0, ErrorTxn, Txn, TxnDigest, TxnHeader } from "./records/txn.ts";
import type { Zxid } from "./zxid.ts";

/**
 * The body of a transaction, by type. `multi` holds its parts already decoded; `closeSession` without a list
 * (older than 3.6, or `closeSessionTxn.enabled=false`) has `paths2Delete` null.
 */
export type TxnBody =
  | { [N in OperationName]: BodyOf<(typeof OPERATIONS)[N]> }[OperationName]
  | ({ readonly type: typeof OpCode.error } & ErrorTxn)
  | { readonly type: typeof OpCode.multi; readonly txns: readonly TxnBody[] };

type BodyOf<O> = O extends { readonly opcode: infer T; readonly txn: Codec<infer Fields> }
  ? { readonly type: T } & Fields
  : never;

/** One record of the log, and the data of a PROPOSAL: header, body, and the digest of the tree after it, if any. */
export interface LoggedTxn {
  readonly header: TxnHeader;
  readonly body: TxnBody;
  readonly digest: TxnDigest | undefined;
}

/**
 * Identifies the digest algorithm in txns and snapshots. Every TxnDigest written so far has this version
 * (storage-formats 2.2). Digests of other versions are not compared.
 */
export const DIGEST_VERSION = 2;

/** The digest that the tree had after applying `zxid`, as stored in a snapshot's digest section. */
export interface ZxidDigest extends TxnDigest {
  readonly zxid: Zxid;
}

const txnOf = byOpcode(({ txn }) => txn);

function codecOf(type: number): Codec<object> {
  const codec = type === OpCode.error ? ErrorTxn : txnOf(type);
  if (codec === undefined) throw new JuteError(`unknown transaction type ${type}`);
  return codec;
}

/**
 * Whether a closeSession txn has no path list, so that either nothing or only a digest follows. Apache misreads such a
 * digest as a list and loses it (storage-formats 4). A real list of the same size and first int would hold two empty
 * paths.
 */
function lacksPathList(reader: JuteReader): boolean {
  if (reader.remaining === 0) return true;
  if (reader.remaining !== TxnDigest.bytesMin) return false;
  const start = reader.position;
  const isDigest = reader.readInt() === DIGEST_VERSION;
  reader.position = start;
  return isDigest;
}

/** Reads the layout of `MultiTxn`, and decodes each part in place. */
function readParts(reader: JuteReader): TxnBody[] {
  const parts: TxnBody[] = [];
  for (let left = reader.readCount(Txn.bytesMin); left > 0; left--) {
    const type = reader.readInt();
    if (type === OpCode.multi) throw new JuteError("a multi inside a multi");
    parts.push(reader.readNested(() => readBody(reader, type)));
  }
  return parts;
}

function readBody(reader: JuteReader, type: number): TxnBody {
  if (type === OpCode.multi) return { type, txns: readParts(reader) };
  if (type === OpCode.closeSession && lacksPathList(reader)) return { type, paths2Delete: null };
  const start = reader.position;
  try {
    const body = readWithType(codecOf(type), reader, type) as TxnBody;
    // Treat an encoded null list as empty, because `paths2Delete: null` means that the list was absent.
    if (body.type === OpCode.closeSession && body.paths2Delete === null)
      return { type: body.type, paths2Delete: [] };
    return body;
  } catch (error) {
    // A create from before 3.3 ends without parentCVersion (storage-formats 4).
    if (type !== OpCode.create || !(error instanceof JuteError)) throw error;
    reader.position = start;
    return { type, ...CreateTxnV0.read(reader), parentCVersion: -1 };
  }
}

/** Decodes the payload of a log record or PROPOSAL. Throws JuteError. Buffers in the result are views into `bytes`. */
export function decodeTxn(bytes: Uint8Array, fieldBytesMax?: number): LoggedTxn {
  const reader = new JuteReader(bytes, fieldBytesMax);
  const header = TxnHeader.read(reader);
  const body = readBody(reader, header.type);
  const digest = reader.remaining >= TxnDigest.bytesMin ? TxnDigest.read(reader) : undefined;
  return { header, body, digest };
}

function writeBody(writer: JuteWriter, body: TxnBody): void {
  if (body.type === OpCode.multi) {
    // This is the layout of `MultiTxn`. Each part is written in place, and its length is filled in afterwards.
    writer.writeInt(body.txns.length);
    for (const part of body.txns) {
      writer.writeInt(part.type);
      const lengthAt = writer.length;
      writer.writeInt(0);
      writeBody(writer, part);
      writer.setInt(lengthAt, writer.length - lengthAt - int.bytesMin);
    }
    return;
  }
  if (body.type === OpCode.closeSession && body.paths2Delete === null) return;
  codecOf(body.type).write(writer, body);
}

/** Writes the header, body and digest in log format. The header and the body must have the same type. */
export function writeTxn(
  writer: JuteWriter,
  header: TxnHeader,
  body: TxnBody,
  digest: TxnDigest | undefined,
): void {
  invariant(
    header.type === body.type,
    () => `txn header of type ${header.type} on a body of type ${body.type}`,
  );
  TxnHeader.write(writer, header);
  writeBody(writer, body);
  if (digest !== undefined) TxnDigest.write(writer, digest);
}

export function encodeTxn(txn: LoggedTxn): Uint8Array {
  const writer = new JuteWriter();
  writeTxn(writer, txn.header, txn.body, txn.digest);
  return writer.take(0);
}
