import { expect, test } from "vitest";
import { Perms } from "../../../../src/core/auth/perms.ts";
import { fixedBudget } from "../../../../src/core/memory/memory-budget.ts";
import { Database } from "../../../../src/core/tree/database.ts";
import type { BulkMultiOp } from "../../../../src/protocol/bulk-multi.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { combinations } from "../../../support/combinations.ts";
import { bulkMulti, createOp, removeOp } from "../../../support/core/bulk-requests.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../support/core/core-harness.ts";

const LIMIT = 200_000;
const set = (path: string, version: number, length = 1): BulkMultiOp => ({
  type: OpCode.setData,
  path,
  data: new Uint8Array(length),
  version,
});
const remove = (path: string): BulkMultiOp => ({ type: OpCode.delete, path, version: -1 });
/** A trace of an earlier attempt would make these fail, or change their digest. */
const WRITES = [createOp("/a/new"), set("/a", 0), remove("/a/old"), removeOp("/b")];

test.each<[keyof typeof ErrorCode, BulkMultiOp]>([
  ["NONODE", remove("/missing")],
  ["NODEEXISTS", createOp("/a")],
  ["BADVERSION", set("/a", 7)],
  ["NOTEMPTY", remove("/a")],
  ["NOAUTH", set("/read-only", 0)],
  ["BADARGUMENTS", createOp("a")],
  ["APIERROR", set("/", -1, 2 * LIMIT)],
])("a multi that fails with %s at any position leaves no trace for the write behind it", (code, failing) => {
  for (const [at, isSetupApplied] of combinations([0, 2, WRITES.length], [true, false])) {
    const database = new Database({
      hasDigest: true,
      hasExtendedTypes: false,
      emulate353TTLNodes: false,
      budget: fixedBudget(LIMIT),
      onDigestMismatch: () => expect.unreachable("digest mismatch"),
    });
    const harness = new CoreHarness({ database });
    const client = harness.connect();
    zk.created(client, "/read-only", { acl: [{ ...OPEN_ACL[0]!, perms: Perms.READ }] });
    const setup = ["/a", "/a/old", "/b", "/b/old"].map((path) => createOp(path));
    for (const ops of [setup, WRITES.toSpliced(at, 0, failing), WRITES]) {
      harness.autoPersist = ops === setup && isSetupApplied;
      client.request(OpCode.multi, bulkMulti(ops));
    }
    harness.persist();
    const errors = harness
      .txns()
      .flatMap(({ body }) =>
        body.type === OpCode.multi ? [body.txns.find(({ type }) => type === OpCode.error)] : [],
      );
    expect(errors).toEqual([undefined, { type: OpCode.error, err: ErrorCode[code] }, undefined]);
    client.flush();
    expect([zk.children(client, "/a"), zk.stat(client, "/a")]).toMatchObject([
      ["new"],
      { version: 1, cversion: 3 },
    ]);
  }
});
