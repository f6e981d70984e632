import { describe, expect, test } from "vitest";
import { REPLY_FRAME_BYTES, ReplyLimit } from "../../../../src/core/operations/bulk/reply-limit.ts";
import { Reads } from "../../../../src/core/pipeline/replies/reads.ts";
import { OFFER_PATH_PREFIX } from "../../../../src/protocol/bulk-discovery.ts";
import type { ScanPage } from "../../../../src/protocol/children-scan.ts";
import { scanPath } from "../../../../src/protocol/children-scan.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import type { SubtreePolicy, ZnodeSummary } from "../../../../src/protocol/inspection.ts";
import { INSPECTIONS } from "../../../../src/protocol/inspection.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { readMultiResponse } from "../../../../src/protocol/multi.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import {
  ChildrenPageRequest,
  ListWithDataRequest,
  SubtreeRequest,
} from "../../../../src/protocol/operations/bulk/reads.ts";
import { GetChildrenResponse } from "../../../../src/protocol/operations/get-children.ts";
import { CONFIG_PATH } from "../../../../src/protocol/path.ts";
import { Stat } from "../../../../src/protocol/records/data.ts";
import { zk } from "../../../support/core/core-client.ts";
import type { HarnessReply } from "../../../support/core/core-harness.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { newConnection, newContext } from "../../../support/core/pipeline-parts.ts";
import {
  ADMIN_ACL,
  becomeAdministrator,
  logIn,
  reportOf,
  storeRule,
} from "../../../support/core/rule-fixture.ts";
import { override } from "../../../support/override.ts";
import { replace } from "../../../support/replace.ts";
import * as wire from "../../../support/wire/requests.ts";

const { NOAUTH, MARSHALLINGERROR } = ErrorCode;
const UNREADABLE = [wire.acl(30, "world", "anyone")];
const namesOf = ({ body }: HarnessReply) => [...GetChildrenResponse.read(body).children!].sort();
const numbered = (prefix: string, length: number) => Array.from({ length }, (_, at) => prefix + at);

function start(...writes: (string | wire.WireRequest)[]) {
  const harness = new CoreHarness({ server: { auth: { superDigest: wire.SUPER_DIGEST } } });
  const admin = logIn(becomeAdministrator(harness.connect()), "super", "secret");
  for (const { op, body } of ["/a", ...writes].map((each) =>
    typeof each === "string" ? wire.create(each) : each,
  ))
    expect(admin.call(op, body).err).toBe(0);
  const client = harness.connect();
  return {
    admin,
    client,
    harness,
    call: ({ op, body }: wire.WireRequest) => client.call(op, body),
    list: (over = {}) =>
      client.callRecord(OpCode.listWithData, ListWithDataRequest, {
        path: "/a",
        watch: true,
        filter: 0,
        withStat: false,
        withData: false,
        ...over,
      }),
    page: (over = {}) =>
      client.callRecord(OpCode.getChildrenPaginated, ChildrenPageRequest, {
        path: "/a",
        maxReturned: 1000,
        minCzxid: 0,
        czxidOffset: 0,
        watch: false,
        ...over,
      }),
    descendants: (path: string) =>
      client.callRecord(OpCode.listRecursive, SubtreeRequest, { path, limit: -1 }),
    scan: (over = {}) => reportOf<ScanPage>(client, scanPath({ path: "/a", top: 0, from: [0, 0], ...over })),
    policies: () => reportOf<SubtreePolicy[]>(client, `/a/${INSPECTIONS.policies}`),
  };
}

test("no list or Stat shows the znode of the rules, and all show its sibling", () => {
  const path = CONFIG_PATH;
  const { call, client, harness, list, page, descendants, scan } = start(`${path}/x`);
  logIn(client, "root");
  expect(namesOf(call(wire.getChildren(path)))).toEqual(["x"]);
  expect(new Map(harness.machine.stats.readPerNamespace.entries()).get("zookeeper")!.sum).toBe(
    path.length + 1 + 68,
  );
  expect([list({ path }), page({ path }), descendants(path)].map(namesOf)).toEqual([
    ["x"],
    ["x"],
    [`${path}/x`],
  ]);
  expect(readMultiResponse(call(wire.multiRead(wire.getChildren(path))).body)).toMatchObject([
    { children: ["x"] },
  ]);
  for (const read of [wire.exists, wire.getData, wire.getAcl, wire.getChildren2]) {
    const { body } = call(read(path));
    body.position += body.remaining - Stat.bytesMin;
    expect(Stat.read(body).numChildren, read.name).toBe(1);
  }
  expect(scan({ path: "/zookeeper" }).entries.find(({ name }) => name === "config")!.children).toBe(1);
  expect(reportOf<ZnodeSummary>(client, `${path}/${INSPECTIONS.summary}`).stat.numChildren).toBe(1);
});

test("the number of descendants leaves out each hidden subtree once", () => {
  const { admin, call } = start("/a/x", "/b", "/b/x");
  for (const path of ["/a", "/b", "/zookeeper"]) storeRule(admin, `subtree ${path} block`);
  expect(call(wire.getAllChildrenNumber("/")).body.readInt()).toBe(3);
});

test.each(["an ACL", "a rule"])(
  "of a child that %s hides, a list reveals only the name, and a failed list sets no watch",
  (by) => {
    const { admin, client, list } = start("/a/x");
    if (by === "a rule") storeRule(admin, "subtree /a/x block");
    else zk.setAcl(admin, "/a/x", ADMIN_ACL);
    for (const over of [{ withStat: true }, { withData: true }, { filter: 1 }, { filter: 2 }])
      expect(list(over).err).toBe(NOAUTH);
    expect(zk.checkWatches(client, "/a", 1)).toBe(ErrorCode.NOWATCHER);
    expect([namesOf(list()), zk.checkWatches(client, "/a", 1)]).toEqual([["x"], 0]);
  },
);

test("a container is listed as persistent", () => {
  const { list } = start(wire.create("/a/c", { op: 19, flags: 4 }), wire.create("/a/e", { flags: 1 }));
  expect([1, 2].map((filter) => namesOf(list({ filter })))).toEqual([["c"], ["e"]]);
});

test("replies keep to the size that the client accepts", () => {
  const { client, list, page, descendants } = start(
    ...numbered(`/a/${"n".repeat(50)}`, 30),
    wire.create("/a/e", { flags: 1 }),
    "/b",
    `/b/${"n".repeat(1000)}`,
  );
  zk.data(client, `${OFFER_PATH_PREFIX}1024`);
  expect([list(), descendants("/a"), page({ path: "/b" })].map(({ err }) => err)).toEqual(
    Array(3).fill(MARSHALLINGERROR),
  );
  expect(namesOf(list({ filter: 2, withStat: true }))).toEqual(["e"]);
  expect(namesOf(page())).toHaveLength(16);
  expect(page({ czxidOffset: -1 }).err).toBe(ErrorCode.BADARGUMENTS);
});

test("earlier replies in the same output do not count towards that size", () => {
  const body = new JuteWriter();
  body.writeRaw(new Uint8Array(5000));
  const dialect = { ...newConnection(1).dialect, replyBytesMax: 1024 };
  const reads = override(new Reads(newContext()), { body });
  replace(reads, "dialect", dialect);
  const limit = new ReplyLimit(reads);
  limit.require(1024 - REPLY_FRAME_BYTES);
  expect(() => limit.require(1025 - REPLY_FRAME_BYTES)).toThrow("1024 bytes");
});

describe("a scan", () => {
  test("counts all unreadable znodes, names some, and takes no missing one for unreadable", () => {
    const { scan } = start(...numbered("/a/", 25).map((path) => wire.create(path, { acl: UNREADABLE })));
    expect(["/a", "/a/0", "/x"].map((path) => scan({ path }).denied)).toEqual([
      { count: 25, paths: numbered("/a/", 20) },
      { count: 1, paths: ["/a/0"] },
      { count: 0, paths: [] },
    ]);
  });

  test("names the largest children, and adds up the rest", () => {
    const { scan } = start(
      ...[9, 1, 5, 2].map((size) => wire.create(`/a/${size}`, { data: "x".repeat(size) })),
    );
    expect(scan({ top: 2 })).toMatchObject({
      entries: [{ name: "9" }, { name: "5" }],
      rest: { znodes: 2, bytes: 3 },
    });
  });

  test("lists each child once if a txn is split over pages and shrinks between them", () => {
    const batches = [numbered("x", 400), numbered("later-", 30), ["y"], ["z"]];
    const { scan, call } = start(
      ...batches.map((names) => wire.multi(...names.map((name) => wire.create(`/a/${name}`)))),
    );
    const pages = [scan()];
    call(wire.multi(...pages[0]!.entries.slice(0, 100).map(({ name }) => wire.remove(`/a/${name}`))));
    while (pages.at(-1)!.next && pages.length < 10) pages.push(scan({ from: pages.at(-1)!.next }));
    expect(pages.length).toBeGreaterThan(2);
    expect(pages.flatMap(({ entries }) => entries.map(({ name }) => name)).sort()).toEqual(
      batches.flat().sort(),
    );
  });
});

describe("an inspection", () => {
  test.each([1, 16])("of a znode needs only permission %i", (perms) => {
    const { client } = start(wire.setAcl("/a", [wire.acl(perms, "world", "anyone")]));
    expect(reportOf(client, `/a/${INSPECTIONS.znode}`)).toEqual({
      mayAdminister: perms === 16,
      mode: "persistent",
    });
  });

  test("lists the enforced rules on paths that the client can see, with equal terms for equal effects", () => {
    const { admin, policies } = start(wire.create("/a/closed", { acl: UNREADABLE }));
    for (const rule of [
      "x read=sasl:a read=sasl:b",
      "y read=sasl:b read=sasl:a",
      "z write=nobody",
      "x/secret block",
      "closed/secret block",
    ])
      storeRule(admin, `subtree /a/${rule}`);
    storeRule(admin, "subtree /a block", { reportOnly: true });
    expect(policies().map(({ top, terms, restrictsReads }) => [top, terms, restrictsReads])).toEqual([
      ["/a/x", "rule 1", true],
      ["/a/y", "rule 1", true],
      ["/a/z", "rule 2", false],
    ]);
    expect(policies().map(({ restrictsWrites }) => restrictsWrites)).toEqual([true, true, true]);
  });

  test("of an ACL shows no more than a getACL under a rule", () => {
    const { admin, call, client } = start(
      wire.create("/a/x", { acl: [wire.acl(31, "world", "anyone"), wire.acl(1, "digest", "ann:secret")] }),
    );
    const path = `/a/x/${INSPECTIONS.summary}`;
    expect(reportOf<ZnodeSummary>(client, path).acl[1]).toBe("digest:ann:secret:r");
    storeRule(admin, "subtree /a write=nobody");
    expect(reportOf<ZnodeSummary>(client, path).acl[1]).toBe("digest:ann:x:r");
    storeRule(admin, "subtree /a/x read=sasl:bob");
    for (const hidden of [path, `/a/x/missing/${INSPECTIONS.summary}`, `/a/x/${INSPECTIONS.batch}`]) {
      expect(call(wire.getData(hidden)).err).toBe(NOAUTH);
      const { body } = call(wire.multiRead(wire.getData(hidden)));
      expect(readMultiResponse(body)).toMatchObject([{ err: NOAUTH }]);
    }
  });

  test.each(["batch", "policies"] as const)(
    "of the %s is charged for every quota that it compares",
    (name) => {
      const tops = numbered("/zookeeper/quota/other", 50);
      const { client, harness } = start(...tops.flatMap((top) => [top, `${top}/zookeeper_limits`]));
      const before = harness.machine.database.tree.visits;
      reportOf(client, `/a/${INSPECTIONS[name]}`);
      expect(harness.machine.database.tree.visits - before).toBeGreaterThanOrEqual(tops.length);
    },
  );

  test.each(["an ACL", "a rule"])("omits the limits of a quota that %s hides", (by) => {
    const limits = "/zookeeper/quota/a/zookeeper_limits";
    const { admin, policies } = start(
      "/zookeeper/quota/a",
      wire.create(limits, { data: "count=5,bytes=-1" }),
    );
    expect(policies()).toMatchObject([{ terms: "quota count=5,bytes=-1" }]);
    if (by === "a rule") storeRule(admin, "subtree /zookeeper/quota block");
    else zk.setAcl(admin, limits, ADMIN_ACL);
    expect(policies()).toMatchObject([{ terms: "quota /a" }]);
  });
});
