import { expect, test } from "vitest";
import { REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import { deleteContainer } from "../../../../src/core/operations/delete-container.ts";
import { operationOf } from "../../../../src/core/operations/index.ts";
import type { WriteOperation } from "../../../../src/core/operations/operation.ts";
import { hasInitialAcl, setInitialAcl } from "../../../../src/core/operations/set-initial-acl.ts";
import { Prepare } from "../../../../src/core/pipeline/stages/prepare.ts";
import { counterMarker } from "../../../../src/protocol/counter-marker.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { CheckStatRequest } from "../../../../src/protocol/operations/bulk/reads.ts";
import { CONFIG_PATH } from "../../../../src/protocol/path.ts";
import { long, ustring } from "../../../../src/protocol/record.ts";
import { RULES_PATH } from "../../../../src/protocol/rules.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { ANY_STAT } from "../../../support/core/bulk-requests.ts";
import { CoreHarness, encode } from "../../../support/core/core-harness.ts";
import { newContext, openConnection, requestOf } from "../../../support/core/pipeline-parts.ts";
import { submit } from "../../../support/core/random-writes.ts";
import {
  ADMIN_ACL,
  becomeAdministrator,
  logIn,
  ruleData,
  storeRule,
} from "../../../support/core/rule-fixture.ts";
import * as wire from "../../../support/wire/requests.ts";

const { BADARGUMENTS, BADVERSION, NONODE, NOAUTH } = ErrorCode;
const asOpcode = (op: number, request: wire.WireRequest) => ({ ...request, op });
const RECONFIG = wire.reconfig(null, "3", null);
const AUTH_ACL = [wire.acl(31, "auth", "")];

/** Prepares writes on top of each other, and commits none. `/a` and `/a/b` exist. */
function start(...committed: wire.WireRequest[]) {
  const options = {
    hasExtendedTypes: true,
    allowsReconfig: true,
    enforcesQuota: true,
    auth: { superDigest: wire.SUPER_DIGEST },
  };
  const harness = new CoreHarness({ server: options });
  const admin = logIn(becomeAdministrator(harness.connect()), "super", "secret");
  for (const { op, body } of [wire.create("/a"), wire.create("/a/b"), wire.setAcl(CONFIG_PATH), ...committed])
    expect(admin.call(op, body).err).toBe(0);
  const context = newContext({
    server: harness.options,
    database: harness.machine.database,
    reconfigHandler: { decide: () => "members", propose() {} },
  });
  const connection = openConnection(context);
  const stage = new Prepare(context, { take() {} });
  let zxid = 100;
  const prepare = (sent: wire.WireRequest, operation = operationOf(sent.op) as WriteOperation) => {
    const request = requestOf(sent, connection);
    context.turn.wallMs = ++zxid * 10;
    stage.begin(request, zxid as Zxid);
    return operation.prepare(stage, request.readRecord());
  };
  /** The first error of the request, or 0. */
  const errorOf = (sent: wire.WireRequest): number => {
    const txn = prepare(sent);
    if (typeof txn === "number") return txn;
    return txn.type === OpCode.multi ? (txn.txns.find((part) => part.type === OpCode.error)?.err ?? 0) : 0;
  };
  return { admin, connection, stage, prepare, errorOf };
}

const WRITES = [
  wire.create("/a/n"),
  wire.setData("/a"),
  wire.setAcl("/a"),
  wire.remove("/a/b"),
  RECONFIG,
  asOpcode(OpCode.createIfNotExists, wire.create("/a")),
  asOpcode(OpCode.tryRemove, wire.remove("/x")),
  asOpcode(OpCode.removeRecursive, wire.remove("/a")),
];
const CHECKS = [wire.multi(wire.check("/a")), wire.multi(asOpcode(OpCode.checkNotExists, wire.check("/x")))];

test.each([...WRITES, ...CHECKS])(
  "$label ($op) needs a live session and the consent of the rules",
  (request) => {
    expect(start().errorOf(request)).toBe(0);
    const closed = start();
    closed.prepare(wire.closeSession);
    expect(closed.errorOf(request)).toBe(ErrorCode.SESSIONEXPIRED);
    const ruled = start();
    storeRule(ruled.admin, "subtree / write=nobody");
    expect(ruled.errorOf(request)).toBe(CHECKS.includes(request) ? 0 : NOAUTH);
  },
);

test("both kinds of ephemerals need a global session", () => {
  const { stage, errorOf } = start();
  stage.checkGlobalSession = () => ErrorCode.SESSIONEXPIRED;
  expect([0, 1, 2, 3].filter((flags) => errorOf(wire.create(`/n${flags}`, { flags })) !== 0)).toEqual([1, 3]);
});

test.each([
  wire.multi(wire.setData("")),
  asOpcode(OpCode.tryRemove, wire.remove("/a/")),
  asOpcode(OpCode.createIfNotExists, wire.create("/a/")),
  wire.multi(asOpcode(OpCode.checkNotExists, wire.check("a"))),
  wire.create(REDACTIONS_PATH, { op: 19, data: null }),
  wire.create("/t", { op: 21, flags: 5, ttl: 0n }),
])("$label ($op) has bad arguments", (request) => {
  expect(start().errorOf(request)).toBe(BADARGUMENTS);
});

test("a znode that is created again inherits nothing", () => {
  const { prepare, stage } = start(wire.setAcl("/a"), wire.setData("/a"));
  for (const each of [wire.remove("/a/b"), wire.remove("/a"), wire.create("/a", { data: null })])
    prepare(each);
  expect(stage.changes.find("/a")).toMatchObject({
    version: 0,
    aversion: 0,
    cversion: 0,
    dataLength: 0,
    czxid: 103,
    mzxid: 103,
    pzxid: 103,
    ctime: 1030,
    mtime: 1030,
  });
  expect(prepare(wire.create("/a/", { flags: 2 }))).toMatchObject({ path: "/a/0000000000" });
});

test.each([
  [wire.setData("/a", "members"), "/a", 1],
  [RECONFIG, CONFIG_PATH, -1],
])("later writes see the Stat that $label will leave", (request, path, version) => {
  const { prepare, stage } = start();
  prepare(request);
  expect(stage.changes.find(path)).toMatchObject({ version, dataLength: 7, mzxid: 101, mtime: 1010 });
});

test.each([
  [wire.create("/n", { op: 19, flags: 1 }), 19],
  [wire.create("/n", { op: 21, flags: 5, ttl: 1n }), 21],
  [asOpcode(OpCode.createIfNotExists, wire.create("/n", { flags: 4 })), 19],
])("$label makes a znode without an owner, which is reaped only while it is empty", (request, type) => {
  const { prepare, errorOf, stage } = start();
  expect(prepare(request)).toMatchObject({ type });
  const judged = Buffer.from(encode(ustring, "/n", long, stage.zxid));
  const reap = () => prepare(wire.request(OpCode.deleteContainer, "", judged), deleteContainer);
  const body = Buffer.from(
    CheckStatRequest.encode({ path: "/n", version: -1, stat: { ...ANY_STAT, ownerHi: 0, ownerLo: 0 } }),
  );
  expect(errorOf(wire.multi(wire.request(OpCode.checkStat, "", body), wire.create("/n/child")))).toBe(0);
  expect(reap()).toBe(ErrorCode.NOTEMPTY);
  prepare(wire.remove("/n/child"));
  expect([reap(), reap()]).toEqual([{ type: OpCode.deleteContainer, path: "/n" }, NONODE]);
  prepare(wire.create("/n", { flags: 1 }));
  expect(reap()).toBe(BADVERSION);
});

test("a marker does not restart a sequence counter that wraps", () => {
  const { prepare } = start();
  prepare(wire.create(counterMarker("/a", 2 ** 31 - 1)));
  expect(prepare(wire.create(counterMarker("/a", 5)))).toMatchObject({ parentCVersion: -(2 ** 31) });
});

test("a recursive removal finds uncommitted children in every branch", () => {
  const { prepare } = start(wire.create("/a/c"));
  prepare(wire.multi(wire.create("/a/b/n"), wire.create("/a/c/n")));
  expect(prepare(asOpcode(OpCode.removeRecursive, wire.remove("/a")))).toHaveProperty("txns.length", 5);
});

test.each([wire.create("/n", { acl: AUTH_ACL }), wire.setAcl("/a", AUTH_ACL)])(
  "$label is charged for its expanded ACL",
  (request) => {
    const { connection, errorOf, stage } = start();
    connection.ids = [{ scheme: "digest", id: "u".repeat(1 << 20) }];
    expect(errorOf(request)).toBe(ErrorCode.INVALIDACL);
    connection.ids = [{ scheme: "digest", id: "u".repeat(10_000) }];
    expect(errorOf(request)).toBe(0);
    expect(stage.growth.bytes).toBeGreaterThan(10_000);
  },
);

test.each<wire.CreateFields>([{}, { flags: 1 }, { op: 19, flags: 4 }, { op: 21, flags: 5 }])(
  "a multi that replaces a znode of kind %j does not grow the tree",
  (kind) => {
    const { prepare, stage } = start(wire.create("/n", kind));
    prepare(wire.multi(wire.remove("/n"), wire.create("/n", kind)));
    expect(stage.growth.bytes).toBe(0);
  },
);

test("an exceeded quota stops every change of size, but not a new rule", () => {
  const { stage, errorOf, connection } = start();
  stage.exceedsQuota = () => true;
  expect(["", "y", "yy"].map((data) => errorOf(wire.setData("/a", data)))).toEqual([
    ErrorCode.QUOTAEXCEEDED,
    0,
    ErrorCode.QUOTAEXCEEDED,
  ]);
  connection.ids = ADMIN_ACL.map(({ id }) => id);
  expect(errorOf(wire.create(`${RULES_PATH}/a`, { data: ruleData("subtree /a block"), acl: AUTH_ACL }))).toBe(
    0,
  );
});

test("the initial ACL does not replace one that a client has set", () => {
  expect(start().prepare(wire.setAcl("/", wire.OPEN, 0), setInitialAcl)).toBe(BADVERSION);
});

test.each([15, 1])("the initial ACL is recognised by its exact permissions (%i for everybody)", (perms) => {
  const harness = new CoreHarness({ server: { auth: { x509Enabled: true } } });
  submit(
    harness.connect(),
    wire.setAcl("/", [wire.acl(31, "x509", "CN=a"), wire.acl(perms, "world", "anyone")]),
  );
  expect(hasInitialAcl(harness.machine.database.tree)).toBe(perms === 15);
});

test("a long session timeout is logged in full", () => {
  const harness = new CoreHarness({ server: { tickTimeMs: 60_000 } });
  harness.connect(600_000);
  expect(harness.txns()[0]!.body).toMatchObject({ timeOut: 600_000 });
});
