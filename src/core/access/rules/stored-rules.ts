// Rules are znodes, so they reach every member, snapshot and backup with the tree (decision 52).
import { OpCode } from "../../../protocol/opcode.ts";
import { childOf, ROOT_PATH } from "../../../protocol/path.ts";
import {
  isRulePath,
  RULE_PREFIX,
  RULES_PATH,
  STORED_RULE_BYTES_MAX,
  type StoredRule,
} from "../../../protocol/rules.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import { REDACTIONS_PATH } from "../redactions.ts";
import { parseRule, type Rule, RuleError } from "./rule.ts";

/** The content of a rule's znode, or why it cannot be read. */
type Content =
  | { readonly stored: StoredRule; readonly rule: Rule; readonly problem?: undefined }
  | { readonly stored?: undefined; readonly rule?: undefined; readonly problem: string };

export type RuleZnode = Content & {
  readonly id: string;
  readonly path: string;
  readonly createdMs: number;
  readonly czxid: Zxid;
};

/** Reads all stored rules, oldest first. */
export function readStoredRules(tree: DataTree): RuleZnode[] {
  const parent = tree.lookup(RULES_PATH);
  if (parent === NO_NODE) return [];
  return [...tree.childNames(parent)].sort().map((name) => {
    const node = tree.child(parent, name);
    const number = name.startsWith(RULE_PREFIX) ? name.slice(RULE_PREFIX.length) : "";
    const id = /^\d{10}$/.test(number) ? String(Number(number)) : name;
    return {
      id,
      path: childOf(RULES_PATH, name),
      createdMs: tree.stat(node).ctime,
      czxid: tree.czxid(node),
      ...decodeRule(tree.data(node)),
    };
  });
}

/**
 * The name of a redaction is a path, which an ACL or a rule may hide. So the redactions are restricted like a subtree,
 * as if their parent were a rule. Only reading is restricted, because `checkMarkerWrite` guards the writes.
 */
export function redactionsRule(tree: DataTree): RuleZnode | undefined {
  const node = tree.lookup(REDACTIONS_PATH);
  if (node === NO_NODE) return undefined;
  const text = `subtree ${REDACTIONS_PATH} read=nobody`;
  return {
    id: "built-in",
    path: REDACTIONS_PATH,
    createdMs: tree.stat(node).ctime,
    czxid: tree.czxid(node),
    stored: { rule: text, by: "" },
    rule: { ...parseRule(text), writers: undefined },
  };
}

/** Never throws, whatever the data is. */
export function decodeRule(data: Uint8Array | null): Content {
  if (data === null || data.length > STORED_RULE_BYTES_MAX)
    return { problem: `it must have 1 to ${STORED_RULE_BYTES_MAX} bytes` };
  try {
    const { rule, by, reportOnly, expires, comment } = JSON.parse(new TextDecoder().decode(data)) ?? {};
    const isValid =
      typeof rule === "string" &&
      typeof by === "string" &&
      ["undefined", "boolean"].includes(typeof reportOnly) &&
      (expires === undefined || (Number.isSafeInteger(expires) && Math.abs(expires) < 8e15)) &&
      ["undefined", "string"].includes(typeof comment);
    if (!isValid) return { problem: "a field is missing or has the wrong type" };
    return { stored: { rule, by, reportOnly, expires, comment }, rule: parseRule(rule) };
  } catch (error) {
    return { problem: error instanceof RuleError ? error.message : "it is not JSON" };
  }
}

/** Whether a stored rule hides a subtree for as long as it lasts, with `read=` or `block`. */
export function restrictsReads({ rule, stored }: Content): boolean {
  return rule?.readers !== undefined && stored?.reportOnly !== true;
}

/** Whether a txn may change the rules, or who the administrators are. */
export function concernsRules(body: TxnBody): boolean {
  if (body.type === OpCode.multi) return body.txns.some(concernsRules);
  const { path } = body as { readonly path?: string | null };
  if (typeof path !== "string") return false;
  return body.type === OpCode.setACL ? path === ROOT_PATH : isRulePath(path) || path === REDACTIONS_PATH;
}
