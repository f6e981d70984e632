import { expect, test } from "vitest";
import { CleanUp } from "../../../../sim/checkers/clean-up.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { encodeTxn, type TxnBody } from "../../../../src/protocol/txn.ts";
import { newDatabase, OPEN, z } from "./bad-history.ts";

const NEW = { path: "/n", data: null, acl: OPEN, parentCVersion: 1 };
const PERSISTENT = { ...NEW, type: OpCode.create, ephemeral: false } as const;
const CONTAINER = { ...NEW, type: OpCode.createContainer } as const;
const CHILD = { ...PERSISTENT, path: "/n/child" };
const EMPTIED = [CONTAINER, CHILD, { type: OpCode.delete, path: CHILD.path }] as const;
const REMOVE = { type: OpCode.delete, path: "/n" } as const;
const SET = { type: OpCode.setData, path: "/n", data: null, version: 1 } as const;
const CLEAN_UP = { type: OpCode.deleteContainer, path: "/n" } as const;
const ttl = (ms: number): TxnBody => ({ ...NEW, type: OpCode.createTTL, ttl: ms });

/** Commits the txns 10 ms apart, ends the run, and returns the first violation. */
function violationIn(bodies: readonly TxnBody[]): string | undefined {
  const txns = bodies.map((body, at) => {
    const header = { clientId: Int64.ZERO, cxid: 0, zxid: z(1, at + 1), time: at * 10, type: body.type };
    return { zxid: header.zxid, previous: undefined, bytes: encodeTxn({ header, body, digest: undefined }) };
  });
  const checker = new CleanUp();
  return (
    checker.see({ kind: "committed", txns }) ??
    checker.see({ kind: "settled", server: 1, database: newDatabase() })
  );
}

test.each<[string, TxnBody[]]>([
  ["neither a container nor", [...EMPTIED, { type: OpCode.multi, txns: [REMOVE, PERSISTENT] }, CLEAN_UP]],
  ["has never had a child", [...EMPTIED, REMOVE, CONTAINER, CLEAN_UP]],
  ["has children", [CONTAINER, CHILD, CLEAN_UP]],
  ["was written 10 ms before", [ttl(10), SET, CLEAN_UP]],
  ["is never deleted", [...EMPTIED]],
  ["is never deleted", [ttl(10)]],
])("clean-up fails with: %s", (message, bodies) => {
  expect(violationIn(bodies)).toContain(message);
});

test("clean-up accepts the deletion of what has expired, and that the rest stays", () => {
  for (const bodies of [[...EMPTIED, CLEAN_UP], [ttl(9), SET, CLEAN_UP], [CONTAINER], [ttl(9), CHILD]])
    expect(violationIn(bodies)).toBeUndefined();
});
