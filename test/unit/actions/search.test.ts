import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { type FindCriteria, findZnodes } from "../../../src/actions/find.ts";
import { addRule } from "../../../src/actions/rules.ts";
import { measureUsage } from "../../../src/actions/usage.ts";
import { pauseTimer } from "../../../src/base/real-time.ts";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import {
  type Client,
  CREATOR_ACL,
  connect,
  OPEN_ACL,
  op,
  Perms,
  READ_ACL,
} from "../../../src/client/index.ts";
import { DELETE_UNCHANGED, SCAN_CHILDREN, type ScanPosition } from "../../../src/protocol/children-scan.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { DELETE_RACES } from "../../support/clients/delete-races.ts";
import { range } from "../../support/data/storage.ts";

const signal = new AbortController().signal;
const WRITE_ONLY = [{ perms: Perms.write, id: { scheme: "world", id: "anyone" } }];
let server: TestServer;
let zk: Client;
let pauses: number[];

beforeEach(async () => {
  server = await startTestServer();
  zk = await server.connect();
  pauses = [];
  vi.spyOn(pauseTimer, "start").mockImplementation((resume, ms) => {
    pauses.push(ms);
    resume();
  });
});
afterEach(async () => {
  vi.restoreAllMocks();
  await server.close();
});

const createMany = (parent: string, count: number, data = "") =>
  zk.multi([op.create(parent), ...range(1, count).map((at) => op.create(`${parent}/${at}`, { data }))]);

async function found(root: string, criteria: FindCriteria = {}, client = zk): Promise<string[]> {
  const paths: string[] = [];
  await findZnodes(client, root, criteria, {
    signal,
    onFound: (znodes) => paths.push(...znodes.map(({ path }) => path)),
  });
  return paths.sort();
}

async function remove(criteria: FindCriteria, between?: () => Promise<unknown>): Promise<number> {
  const plan = await planDeletion(zk, "/", criteria, { signal });
  await between?.();
  return applyDeletion(zk, plan, { signal, znodesPerSecond: 5000 });
}

describe.each(["with", "without"])("on a server %s scans", (mode) => {
  beforeEach(() => {
    if (mode === "without") vi.spyOn(zk, SCAN_CHILDREN).mockResolvedValue(undefined);
  });

  test("du leads to a leak of empty znodes, and its totals are exact", async () => {
    await zk.createAll("/apps/etl");
    await createMany("/apps/config", 3, "x".repeat(1000));
    await createMany("/apps/etl/locks", 1500);
    await createMany("/apps/etl/locks/7/deep", 255);
    const { subtrees, widest } = await measureUsage(zk, "/apps", { signal, top: 2 });
    expect(
      subtrees
        .filter(({ children }) => children > 0)
        .map(({ path, znodes, bytes, others }) => [path, znodes, bytes, others?.znodes]),
    ).toEqual([
      ["/apps", 1763, 3000, undefined],
      ["/apps/etl", 1758, 0, undefined],
      ["/apps/etl/locks", 1757, 0, 1498],
      ["/apps/etl/locks/7", 257, 0, undefined],
      ["/apps/etl/locks/7/deep", 256, 0, 253],
      ["/apps/config", 4, 3000, 1],
    ]);
    expect(widest).toEqual({ path: "/apps/etl/locks", children: 1500 });
    const paths = await found("/apps");
    expect([paths.length, new Set(paths).size]).toEqual([1762, 1762]);
  });

  test("an unreadable znode is named once, and nothing of it is counted", async () => {
    await zk.createAll("/a/b/secret/inner", { data: "12345" });
    await createMany("/a/b/wide", 300);
    await zk.setAcl("/a/b/secret", WRITE_ONLY);
    const { subtrees, unreadable } = await measureUsage(zk, "/a", { signal });
    expect([subtrees[0], unreadable]).toMatchObject([
      { znodes: 303, bytes: 0 },
      { count: 1, paths: ["/a/b/secret"] },
    ]);
    expect(await found("/a", { names: ["inner"] })).toEqual([]);
    await expect(measureUsage(zk, "/a/b/secret", { signal })).rejects.toMatchObject({ code: "NOAUTH" });
  });

  test("the ADMIN permission does not replace READ", async () => {
    await createMany("/a", 2);
    await zk.setAcl("/a/1", [{ ...OPEN_ACL[0]!, perms: Perms.admin }]);
    expect(await found("/a")).toEqual(["/a/2"]);
  });

  test("containers are selected only where the server reveals them", async () => {
    await zk.create("/box", { mode: "container" });
    const result = await found("/", { kinds: ["container"] }).catch(String);
    expect(result).toEqual(mode === "with" ? ["/box"] : expect.stringContaining("as persistent"));
  });
});

test("du reads thousands of children in a few bounded pages", async () => {
  await zk.create("/wide");
  for (const batch of range(1, 9))
    await zk.multi(range(1, 1000).map((at) => op.create(`/wide/${batch}-${at}`)));
  const scans = vi.spyOn(zk, SCAN_CHILDREN);
  expect((await measureUsage(zk, "/wide", { signal })).subtrees[0]!.znodes).toBe(9001);
  expect(scans).toHaveBeenCalledTimes(3);
});

test("a scan of one large multi returns each child once, although siblings are deleted between its pages", async () => {
  const names = range(1, 1500).map((at) => `${at}, "é"\u2028`);
  await zk.multi([op.create("/a"), ...names.map((name) => op.create(`/a/${name}`))]);
  const read = async (from: ScanPosition) => (await zk[SCAN_CHILDREN]({ path: "/a", top: 0, from }, {}))!;
  const seen: string[] = [];
  const unread: string[] = [];
  for (let page = await read([0, 0]); ; page = await read(page.next)) {
    seen.push(...page.entries.map(({ name }) => name));
    if (page.next === undefined) break;
    unread.push((await read(page.next)).entries[0]!.name);
    await zk.multi([...seen.slice(-2), unread.at(-1)].map((name) => op.delete(`/a/${name}`)));
  }
  expect(unread.length).toBeGreaterThan(0);
  expect([...seen, ...unread].sort()).toEqual(names.sort());
});

test("rules hide subtrees and forbid deletions, and are not listed themselves", async () => {
  for (const path of ["/hidden", "/fixed"]) await createMany(path, 2, "abc");
  const admin = await server.connect({ auth: [{ scheme: "digest", auth: "root:s3cr3t" }] });
  await admin.setAcl("/", [...CREATOR_ACL, { ...OPEN_ACL[0]!, perms: Perms.read | Perms.delete }]);
  await addRule(admin, { rule: "subtree /hidden read=nobody" });
  await addRule(admin, { rule: "subtree /fixed write=nobody" });
  const { subtrees, unreadable } = await measureUsage(zk, "/", { signal });
  expect([subtrees[0], unreadable]).toMatchObject([
    { znodes: 7, bytes: 6 },
    { count: 1, paths: ["/hidden"] },
  ]);
  expect(await found("/", { names: ["1"] })).toEqual(["/fixed/1"]);
  await expect(planDeletion(zk, "/", { names: ["1"] }, { signal })).rejects.toThrow("a rule");
});

test("paths are relative to a chroot", async () => {
  await createMany("/app", 2);
  await zk.setAcl("/app/2", WRITE_ONLY);
  await using inner = await connect(`${server.connectString}/app`);
  const plan = await planDeletion(inner, "/", {}, { signal });
  expect(plan.unreadable.paths).toEqual(["/2"]);
  await applyDeletion(inner, plan, { signal, znodesPerSecond: 10 });
  expect((await zk.children("/app")).children).toEqual(["2"]);
});

test("a parent is old only if an old txn follows the last change of its children", async () => {
  await createMany("/locks", 2);
  const use = async (path: string) => zk.delete((await zk.create(`${path}/lock`)).path);
  await use("/locks/1");
  await zk.set("/locks/2", "");
  await server.advanceClock(7_200_000);
  zk = await server.connect();
  await use("/locks/2");
  // The server's clock is two hours ahead of the action's.
  expect(await found("/locks", { olderThanMs: -3_600_000 })).toEqual(["/locks/1"]);
});

describe("deleting the matches", () => {
  const CHANGES: Record<string, () => Promise<unknown>> = {
    "has new data": () => zk.set("/locks/1", ""),
    "has a new ACL": () => zk.setAcl("/locks/1", OPEN_ACL),
    "has a child": () => zk.create("/locks/1/child"),
    "has had a child": () => zk.multi([op.create("/locks/1/child"), op.delete("/locks/1/child")]),
    "was created again": () =>
      zk.multi([op.delete("/locks/1"), op.create("/locks/1", { mode: "ephemeral" })]),
  };

  describe.each(Object.entries(CHANGES))("spares a znode that %s, and its parent,", (_, change) => {
    beforeEach(async () => void (await createMany("/locks", 3)));

    test("after the search", async () => {
      expect(await remove({}, change)).toBe(2);
      expect((await zk.children("/locks")).children).toEqual(["1"]);
    });

    test("just before the txn", async () => {
      const send = zk[DELETE_UNCHANGED].bind(zk);
      vi.spyOn(zk, DELETE_UNCHANGED).mockImplementationOnce((znodes) => change().then(() => send(znodes)));
      expect(await remove({})).toBe(2);
      expect((await zk.children("/locks")).children).toEqual(["1"]);
    });
  });

  test("removes parents after their children, ephemerals only on request, and nothing of /zookeeper", async () => {
    await zk.createAll("/gone/b/c");
    await zk.createAll("/held/lock", { mode: "ephemeral" });
    expect(await remove({})).toBe(3);
    expect(pauses).toHaveLength(3);
    expect(await remove({ kinds: ["ephemeral"] })).toBe(1);
    expect(await found("/")).toEqual(["/held", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"]);
  });

  test("ends a pause when it is interrupted", async () => {
    await createMany("/a", 1);
    const plan = { ...(await planDeletion(zk, "/", {}, { signal })), foundAtMs: 1e9 };
    vi.restoreAllMocks();
    const interruption = new AbortController();
    const deletion = applyDeletion(zk, plan, { signal: interruption.signal, znodesPerSecond: 1 });
    interruption.abort();
    await expect(deletion).rejects.toThrow();
    expect(await found("/a")).toEqual(["/a/1"]);
  });

  describe("without checkStat", () => {
    beforeEach(() => void vi.spyOn(ServerOffer.prototype, "submit").mockResolvedValue(NOT_OFFERED));

    test.each(DELETE_RACES)("spares %s", (_, race) => race(zk, "/races"));

    test.each([{ mode: "ephemeral" }, { acl: READ_ACL }] as const)(
      "deletes the parent of a znode that cannot have a pin: %j",
      async (options) => {
        await createMany("/a", 1);
        await zk.create("/a/2", options);
        // Only a pin can guard the child of this parent.
        await createMany("/b", 1);
        await zk.setAcl("/b", [{ ...OPEN_ACL[0]!, perms: Perms.read | Perms.delete }]);
        expect(await remove({ kinds: ["persistent", "ephemeral"] })).toBe(5);
      },
    );

    test("spares a znode that becomes read-only after its pin, and reports the others", async () => {
      await createMany("/a", 3);
      const multi = zk.multi.bind(zk);
      vi.spyOn(zk, "multi").mockImplementation(async (operations) => {
        if (operations.some(({ path }) => path === "/a/1")) await zk.setAcl("/a/1", READ_ACL);
        return multi(operations);
      });
      expect([await remove({}), (await zk.children("/a")).children]).toEqual([2, ["1"]]);
    });

    test("deletes nothing that it cannot guard", async () => {
      await zk.create("/a");
      await zk.create("/a/fixed", { acl: READ_ACL });
      await zk.setAcl("/a", [{ ...OPEN_ACL[0]!, perms: Perms.read | Perms.delete }]);
      await expect(remove({})).rejects.toThrow("a child of /a is unchanged");
      expect(await found("/a")).toEqual(["/a/fixed"]);
    });
  });

  test("changes nothing if an ACL forbids a part", async () => {
    await zk.createAll("/open/b/c");
    await createMany("/fixed", 1);
    await zk.setAcl("/fixed", READ_ACL);
    await expect(remove({})).rejects.toMatchObject({ code: "NOAUTH" });
    expect(await zk.exists("/open/b/c")).not.toBeNull();
  });

  test("fails if a znode is still there afterwards", async () => {
    await zk.create("/stays");
    vi.spyOn(zk, DELETE_UNCHANGED).mockResolvedValue(zk.lastZxid);
    await expect(remove({})).rejects.toMatchObject({
      cause: { message: expect.stringContaining("/stays still exists") },
    });
  });
});
