import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { type MultiOp, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import {
  CreateRequest,
  DeleteRequest,
  ExistsRequest,
  GetDataRequest,
  SetDataRequest,
} from "../../src/protocol/records/proto.ts";

/** The sizes in bytes of a ReplyHeader, a Stat, a MultiHeader and a length prefix. */
export const HEADER = 16;
export const STAT = 68;
export const MULTI_HEADER = 9;
export const LENGTH = 4;

/** The offset of the xid in a frame, after the length prefix. */
export const XID_AT = 4;

export const OPEN_ACL = [{ perms: 31, id: { scheme: "world", id: "anyone" } }];

/**
 * A request that is encoded once and sent many times, with its expected reply. A reply with a different length or an
 * error fails the run, because the throughput of rejected requests is meaningless.
 */
export interface RequestTemplate {
  /** The whole frame; its xid is patched at {@link XID_AT}. */
  readonly frame: Buffer;
  /** The payload length of a successful reply. */
  readonly replyBytes: number;
  /** A write's zxid must exceed all earlier ones on its connection. */
  readonly isWrite: boolean;
  /** First int of the data that a read must return, or undefined. */
  readonly tag?: number;
  /** How many setData operations it applies, to verify the versions at the end. */
  readonly sets: number;
}

/** A frame with xid 0. */
export function encodeFrame(type: number, writeBody: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter();
  writer.writeInt(0);
  writer.writeInt(0);
  writer.writeInt(type);
  writeBody(writer);
  writer.setInt(0, writer.length - LENGTH);
  return writer.take(0);
}

export const CLOSE_SESSION = encodeFrame(OpCode.closeSession, () => undefined);
export const PING = encodeFrame(OpCode.ping, () => undefined);
PING.writeInt32BE(Xid.ping, XID_AT);

export function existsFrame(path: string, watch: boolean): Buffer {
  return encodeFrame(OpCode.exists, (w) => ExistsRequest.write(w, { path, watch }));
}

/** Data of `length` bytes (at least 4) whose first int identifies its znode. */
export function taggedData(tag: number, length: number): Buffer {
  const data = Buffer.allocUnsafe(length).fill(0x78);
  data.writeInt32BE(tag, 0);
  return data;
}

export function getTemplate(path: string, tag: number, dataBytes: number): RequestTemplate {
  const frame = encodeFrame(OpCode.getData, (w) => GetDataRequest.write(w, { path, watch: false }));
  return { frame, replyBytes: HEADER + LENGTH + dataBytes + STAT, isWrite: false, tag, sets: 0 };
}

export function setTemplate(path: string, tag: number, dataBytes: number): RequestTemplate {
  const data = taggedData(tag, dataBytes);
  const frame = encodeFrame(OpCode.setData, (w) => SetDataRequest.write(w, { path, data, version: -1 }));
  return { frame, replyBytes: HEADER + STAT, isWrite: true, sets: 1 };
}

export function createTemplate(path: string, data: Buffer): RequestTemplate {
  const request = { path, data, acl: OPEN_ACL, flags: 0 };
  const frame = encodeFrame(OpCode.create, (w) => CreateRequest.write(w, request));
  return { frame, replyBytes: HEADER + LENGTH + Buffer.byteLength(path), isWrite: true, sets: 0 };
}

export function deleteTemplate(path: string): RequestTemplate {
  const frame = encodeFrame(OpCode.delete, (w) => DeleteRequest.write(w, { path, version: -1 }));
  return { frame, replyBytes: HEADER, isWrite: true, sets: 0 };
}

/** One multi that sets every path; tags count up from `tag`. */
export function multiSetTemplate(paths: readonly string[], tag: number, dataBytes: number): RequestTemplate {
  const ops: MultiOp[] = paths.map((path, i) => ({
    type: OpCode.setData,
    path,
    data: taggedData(tag + i, dataBytes),
    version: -1,
  }));
  const frame = encodeFrame(OpCode.multi, (w) => writeMultiRequest(w, ops));
  const replyBytes = HEADER + ops.length * (MULTI_HEADER + STAT) + MULTI_HEADER;
  return { frame, replyBytes, isWrite: true, sets: ops.length };
}
