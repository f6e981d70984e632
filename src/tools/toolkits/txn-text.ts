import { Int64 } from "../../protocol/int64.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { OpCode, opName } from "../../protocol/opcode.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { MultiTxn } from "../../protocol/records/txn.ts";
import type { LoggedTxn, TxnBody } from "../../protocol/txn.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { PAYLOAD_BYTES_MIN } from "../../storage/log/log-format.ts";
import { shortDate } from "./java-formats.ts";

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Formats a txn as the TxnLogToolkit of Apache 3.9 does, including the line break after each entry of an ACL. */
export function txnText({ header, body }: LoggedTxn, payload: Uint8Array): string {
  const { time, clientId, cxid, zxid, type } = header;
  const ids = `session ${clientId} cxid ${Int64.fromNumber(cxid)} zxid ${zxidText(zxid)}`;
  const details = body.type === OpCode.multi ? multiText(payload) : bodyText(body);
  return `${shortDate(time)} ${ids} ${opName(type)} ${details}${details.endsWith("\n") ? "" : "\n"}`;
}

function bodyText(body: TxnBody): string {
  if ("parentCVersion" in body) {
    const acl = body.acl && `[${body.acl.map((entry) => `${aclText(entry)}\n`).join(", ")}]`;
    const ephemeral = "ephemeral" in body ? `,${body.ephemeral}` : "";
    const ttl = "ttl" in body ? `,${body.ttl}` : "";
    return `${body.path},${textOf(body.data)},${acl}${ephemeral},${body.parentCVersion}${ttl}`;
  }
  if ("data" in body) return `${body.path},${textOf(body.data)},${body.version}`;
  if ("acl" in body)
    return `${quoted(body.path)},v{${(body.acl ?? []).map((entry) => `s{${aclText(entry)}}`)}},${body.version}`;
  if ("version" in body) return `${quoted(body.path)},${body.version}`;
  if ("path" in body) return quoted(body.path);
  if ("timeOut" in body) return String(body.timeOut);
  if ("err" in body) return String(body.err);
  return "paths2Delete" in body && body.paths2Delete !== null ? `v{${body.paths2Delete.map(quoted)}}` : "";
}

/** Apache prints the parts of a multi without decoding them. */
function multiText(payload: Uint8Array): string {
  const { txns } = MultiTxn.read(new JuteReader(payload.subarray(PAYLOAD_BYTES_MIN), payload.length));
  return (txns ?? []).map(({ type, data }) => `${opName(type)}:${textOf(data)}`).join(";");
}

function aclText({ perms, id }: ACL): string {
  return `${perms},s{${quoted(id.scheme)},${quoted(id.id)}}`;
}

/** Formats a string as jute's `toString` does. */
function quoted(text: string | null): string {
  return text === null ? "" : `'${text.replace(/[\0\n\r,}%]/g, encodeURIComponent)}`;
}

function textOf(data: Uint8Array | null): string {
  return data === null ? "" : utf8.decode(data);
}
