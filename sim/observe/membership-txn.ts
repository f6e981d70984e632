import { OpCode } from "../../src/protocol/opcode.ts";
import { decodeTxn } from "../../src/protocol/txn.ts";
import { type QuorumRule, quorumRuleOf } from "./quorum-rule.ts";

/** The offset of the type in a TxnHeader, after the session, cxid, zxid and time. */
const TYPE_AT = 28;

/** Returns a txn's opcode, which is -1 for an error txn. */
export function typeOfTxn(txn: Uint8Array): number {
  return new DataView(txn.buffer, txn.byteOffset, txn.length).getInt32(TYPE_AT);
}

/** Returns the configuration text of a reconfig txn, or undefined for other txns. */
export function membershipIn(txn: Uint8Array): string | undefined {
  if (typeOfTxn(txn) !== OpCode.reconfig) return undefined;
  const { body } = decodeTxn(txn);
  if (body.type !== OpCode.reconfig) return undefined;
  return new TextDecoder().decode(body.data ?? new Uint8Array(0));
}

/** Returns the quorum rule of a reconfig txn, or undefined for other txns. */
export function quorumRuleIn(txn: Uint8Array): QuorumRule | undefined {
  const text = membershipIn(txn);
  return text === undefined ? undefined : quorumRuleOf(text);
}
