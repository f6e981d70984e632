import * as fc from "fast-check";
import { expect, it } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SubtreeRequest } from "../../../../src/protocol/operations/bulk/reads.ts";
import { DeleteRequest, SetDataRequest } from "../../../../src/protocol/records/proto.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import { bulkMulti, createOp } from "../../../support/core/bulk-requests.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

const SESSIONS = 4;
const PARENTS = ["/a", "/b"];
const PATHS = ["/e", "/a/0", "/a/1", "/a/2", "/a/3", "/b/0", "/b/1"];

const session = fc.nat(SESSIONS - 1);
const path = fc.constantFrom(...PATHS, ...PARENTS);
const REQUESTS = {
  ephemeral: (path: string) => [OpCode.create, zk.createBody(path, { flags: 1 })],
  persistent: (path: string) => [OpCode.create, zk.createBody(path)],
  delete: (path: string) => [OpCode.delete, DeleteRequest.encode({ path, version: -1 })],
  set: (path: string) => [OpCode.setData, SetDataRequest.encode({ path, data: bytes(path), version: -1 })],
  remove: (path: string) => [OpCode.removeRecursive, SubtreeRequest.encode({ path, limit: -1 })],
  failingMulti: (path: string) => [OpCode.multi, bulkMulti([createOp(path), createOp("/no/parent")])],
  close: () => [OpCode.closeSession, undefined],
} satisfies Record<string, (path: string) => [number, Uint8Array | undefined]>;

const step = fc.record({
  session,
  path,
  kind: fc.constantFrom(...(Object.keys(REQUESTS) as (keyof typeof REQUESTS)[])),
  persisted: fc.constantFrom(0, 0, 0, 1, 2),
});
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** The order in which one txn deletes siblings depends on which creates are outstanding. */
function normalized(body: TxnBody): unknown {
  if (body.type === OpCode.closeSession) return body.paths2Delete?.toSorted();
  if (body.type !== OpCode.multi || body.txns.some(({ type }) => type !== OpCode.delete)) return body;
  const paths = body.txns.map((part) => ("path" in part ? part.path : null));
  return [...paths.slice(0, -1).sort(), paths.at(-1)];
}

/** Returns the txns, with the digest that each predicts, and the tree's final digest. */
function run(
  owners: readonly number[],
  steps: readonly Step[],
  isListed: boolean,
  isPipelined: boolean,
): unknown {
  const harness = new CoreHarness({ server: { listsEphemeralsInCloseSession: isListed } });
  const clients = Array.from({ length: SESSIONS }, () => harness.connect());
  for (const parent of PARENTS) zk.created(clients[0]!, parent);
  for (const [at, owner] of owners.entries()) zk.created(clients[owner]!, PATHS[at]!, { flags: 1 });
  harness.autoPersist = !isPipelined;
  const closed = new Set<number>();
  for (const { session, path, kind, persisted } of steps) {
    if (closed.has(session)) continue;
    if (kind === "close") closed.add(session);
    const [type, body] = REQUESTS[kind](path);
    clients[session]!.request(type, body);
    harness.persist(persisted);
  }
  harness.persist();
  expect(harness.digestMismatches).toEqual([]);
  const txns = harness.txns().map(({ body, digest }) => ({ body: normalized(body), digest }));
  return { txns, digest: harness.machine.database.tree.treeDigest() };
}

it("writes that are prepared while sessions end have the same txns as if each had waited for the one before", async () => {
  const owners = fc.array(session, { minLength: 3, maxLength: PATHS.length });
  await fc.assert(
    fc.property(
      owners,
      fc.array(step, { minLength: 4, maxLength: 24, size: "max" }),
      fc.boolean(),
      (owners, steps, isListed) => {
        expect(run(owners, steps, isListed, true)).toEqual(run(owners, steps, isListed, false));
      },
    ),
    { numRuns: 400 },
  );
});

it.each([[[]], [["/b/0"]], [["/b/1"]], [["/b/0", "/b/1"]]])(
  "a delete right behind a close sees how many children are left, with outstanding writes to %j",
  (written: string[]) => {
    const steps: Step[] = [
      ...written.map((path): Step => ({ session: 0, path, kind: "set", persisted: 0 })),
      { session: 0, path: "/", kind: "close", persisted: 0 },
      ...PARENTS.map((path): Step => ({ session: 1, path, kind: "delete", persisted: 0 })),
    ];
    // /b becomes empty, and /a keeps the child of another session.
    const owners = PATHS.map((path) => (path === "/a/0" ? 1 : 0));
    for (const isListed of [true, false])
      expect(run(owners, steps, isListed, true)).toEqual(run(owners, steps, isListed, false));
  },
);
