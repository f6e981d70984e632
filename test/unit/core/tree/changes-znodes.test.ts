import { expect, test } from "vitest";
import { changesZnodes } from "../../../../src/core/tree/changes-znodes.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { logged, OPEN, session, setAclBody } from "../../../support/data/tree.ts";

const CHECK = { type: OpCode.check, path: "/", version: 0 } as const;
const ERROR = { type: OpCode.error, err: ErrorCode.NONODE } as const;
const DELETE = { type: OpCode.delete, path: "/a" } as const;

test.each<[string, boolean, TxnBody, Int64]>([
  ["a multi that checks and deletes", true, { type: OpCode.multi, txns: [CHECK, DELETE, CHECK] }, session(1)],
  ["a multi that only checks", false, { type: OpCode.multi, txns: [CHECK] }, session(1)],
  ["a multi whose later operation fails", false, { type: OpCode.multi, txns: [DELETE, ERROR] }, session(1)],
  ["the deletion of an empty container", false, { type: OpCode.deleteContainer, path: "/a" }, Int64.ZERO],
  ["the server's first ACL of the root", false, setAclBody("/", OPEN, 1), Int64.ZERO],
  ["a client's first ACL of the root", true, setAclBody("/", OPEN, 1), session(1)],
])("%s is a client's change: %s", (_, isChange, body, id) => {
  expect(changesZnodes(logged(1, body, id))).toBe(isChange);
});
