// What every action guarantees, checked through every front end that offers it.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { type MoveProgress, moveSubtree } from "../../../src/actions/move.ts";
import { createQuota } from "../../../src/actions/quota.ts";
import { addRule } from "../../../src/actions/rules.ts";
import { MENAGERIE_WORDING } from "../../../src/cli/frame/wording.ts";
import { cliErrorOf } from "../../../src/cli/session/failure.ts";
import { Client } from "../../../src/client/client.ts";
import { ConnectionError, formatAcl, OPEN_ACL, op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import {
  ACL_CHANGES,
  DELETES,
  type FrontEnds,
  IMPORTS,
  MATCH_DELETES,
  MOVES,
  READS,
  startFrontEnds,
  UNDO_DRY_RUNS,
  UNDOS,
  WRITES,
} from "../../support/cli/front-ends.ts";

let at: FrontEnds;
let zk: Client;
let anyone: Client;
let roots = 0;

beforeAll(async () => {
  at = await startFrontEnds();
  ({ zk, anyone } = at);
});
afterAll(() => at.close());

const menagerie = (...args: string[]) => at.menagerie(...args);
const size = async (path: string) => ((await zk.exists(path)) ? 1 + (await zk.countDescendants(path)) : 0);
const aclOf = async (path: string) => formatAcl((await zk.getAcl(path)).acl);
const protect = (path: string, others: string) =>
  zk.setAcl(path, parseAcl(`auth::cdrwa,world:anyone:${others}`));

/** A new subtree with `branches` branches of 11 znodes. */
async function newTree(branches: number): Promise<string> {
  const root = `/tree${roots++}`;
  const tops = Array.from({ length: branches }, (_, at) => `${root}/b${at}`);
  const paths = tops.flatMap((top) => [top, ...Array.from({ length: 10 }, (_, at) => `${top}/n${at}`)]);
  await zk.multi([root, ...paths].map((path) => op.create(path, { data: path })));
  return root;
}

/** Overwrites two values that do not fit into one txn, and returns the zxid before that. */
async function overwriteLarge(root: string): Promise<string> {
  await zk.set(root, "x".repeat(600_000));
  await zk.create(`${root}/a`, { data: "x".repeat(600_000) });
  const from = zxidText(zk.lastZxid);
  await zk.multi([root, `${root}/a`].map((path) => op.set(path, "new")));
  return from;
}

async function zxidsOf(path: string): Promise<string[]> {
  const { out } = await menagerie("history", path, "-R", "--json");
  return [
    ...new Set(
      out
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line).zxid as string),
    ),
  ];
}

/** The rows of a table, as functions that resolve with whether the front end has reported success. */
function rowsOf<Args extends unknown[]>(
  table: Record<string, (at: FrontEnds, ...args: Args) => Promise<unknown>>,
) {
  return Object.entries(table).map(
    ([name, run]) => [name, async (...args: Args) => (await run(at, ...args)) === undefined] as const,
  );
}

const undoAll = async (path: string, zxid?: string) =>
  (await UNDOS.menagerie!(at, path, { zxid })) === undefined;

describe.each(Object.keys(READS))("a value through the %s", (name) => {
  const read = (path: string) => READS[name]!(at, path);
  const write = (path: string, text: string, version: number) => WRITES[name]!(at, path, text, version);

  test("keeps every byte", async () => {
    const [path, data] = [await newTree(0), Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))];
    await zk.set(path, data);
    expect(await read(path)).toEqual(data);
  });

  test("is written only at the expected version", async () => {
    const path = await newTree(0);
    expect([await write(path, "stale", 1), await write(path, "new", 0)]).toEqual([
      expect.any(String),
      undefined,
    ]);
    expect(await zk.getText(path)).toMatchObject({ value: "new", stat: { version: 1 } });
  });

  test("that is too large is rejected with the limit", async () => {
    const path = await newTree(0);
    expect(await write(path, "x".repeat(1_100_000), 0)).toMatch(/1,?048,?575/);
    expect(await zk.exists(path)).toMatchObject({ version: 0 });
  });
});

describe.each(rowsOf(IMPORTS))("an import through the %s", (_name, importAll) => {
  test.each([
    ["writes nothing if its last znode may not be created", "r", false, 12],
    ["writes all of it otherwise", "cr", true, 14],
  ])("%s", async (_case, perms, isDone, znodes) => {
    const root = await newTree(1);
    await protect(`${root}/b0/n9`, perms);
    const exported = { root, znodes: ["/a", "/b0/n9/z"].map((path) => ({ path, data: "new" })) };
    expect([await importAll(exported), await size(root)]).toEqual([isDone, znodes]);
  });

  test("is undone as a whole by any of its zxids, without the next import", async () => {
    const root = await newTree(0);
    for (const paths of [
      ["/a", "/a/b", "/c"],
      ["/d", "/e"],
    ])
      expect(await importAll({ root, znodes: paths.map((path) => ({ path, data: "new" })) })).toBe(true);
    expect(await undoAll(root, (await zxidsOf(`${root}/c`))[0])).toBe(true);
    expect((await zk.children(root)).children.sort()).toEqual(["d", "e"]);
  });
});

const library = (_: FrontEnds, path: string) => anyone.deleteAll(path).catch(String);

describe.each(rowsOf({ library, ...DELETES }))("a recursive delete through the %s", (name, remove) => {
  test.each([
    ["a branch that may not be read", "/b0", "cdw"],
    ["a branch whose children may not be deleted", "/b0", "crw"],
    ["a root whose children may not be deleted", "", "crw"],
  ])("deletes nothing if there is %s", async (_case, below, perms) => {
    for (const branches of [2, 100]) {
      const root = await newTree(branches);
      await protect(root + below, perms);
      expect([await remove(root), await size(root)]).toEqual([false, 1 + 11 * branches]);
    }
  });

  test("with a leaf that may not be read deletes all for a program, and nothing for a person", async () => {
    const root = await newTree(2);
    await protect(`${root}/b0/n0`, "cdw");
    const isProgram = name === "library" || name === "HTTP API";
    expect([await remove(root), await size(root)]).toEqual(isProgram ? [true, 0] : [false, 23]);
  });

  test("deletes nothing if the root itself may not be deleted", async () => {
    const root = await newTree(2);
    await protect(root, "crw");
    expect([await remove(`${root}/b0`), await size(root)]).toEqual([false, 23]);
  });

  test.each(["/", "/zookeeper", "/zookeeper/quota"])("deletes nothing below %s", async (path) => {
    await zk.ensurePath("/zookeeper/quota/kept");
    const before = await size("/");
    expect([await remove(path), await size("/")]).toEqual([false, before]);
  });

  test("takes a few txns for a deep chain, and not one for each level", async () => {
    const root = await newTree(0);
    await zk.multi(Array.from({ length: 300 }, (_, at) => op.create(root + "/d".repeat(at + 1))));
    const before = zk.lastZxid;
    expect([await remove(root), await size(root)]).toEqual([true, 0]);
    expect(zk.lastZxid - before).toBeLessThan(20);
  });

  test("is undone as a whole by any of its zxids", async () => {
    const root = await newTree(110);
    expect([await remove(root), await size(root)]).toEqual([true, 0]);
    const [, first, ...later] = await zxidsOf(root);
    expect(later.length).toBeGreaterThan(0);
    expect([await undoAll(root, first), await size(root)]).toEqual([true, 1211]);
  });
});

describe.each(rowsOf(MATCH_DELETES))("a deletion of matches through the %s", (_name, remove) => {
  test("deletes nothing if one of them may not be deleted", async () => {
    const root = await newTree(2);
    await protect(`${root}/b1`, "crw");
    expect([await remove(root, "n*"), await size(root)]).toEqual([false, 23]);
  });

  test("is undone as a whole by any of its zxids", async () => {
    const root = await newTree(30);
    expect([await remove(root, "n*"), await size(root)]).toEqual([true, 31]);
    expect([await undoAll(root, (await zxidsOf(root))[2]!), await size(root)]).toEqual([true, 331]);
  });
});

describe.each(rowsOf(UNDOS))("an undo through the %s", (name, undo) => {
  test.each(["path", "zxid"])(
    "restores a subtree that was deleted znode by znode, given its %s",
    async (kind) => {
      const [root, other] = [await newTree(3), await newTree(1)];
      await anyone.delete(`${other}/b0/n0`);
      await anyone.deleteAll(root, {
        batchSize: 1,
        onProgress: () => void zk.set(other, "written meanwhile"),
      });
      const zxid = kind === "zxid" ? (await zxidsOf(root)).at(-1) : undefined;
      expect([await undo(root, { zxid }), await size(root), await size(other)]).toEqual([true, 34, 11]);
      expect((await zk.getText(other)).value).toBe("written meanwhile");
    },
  );

  test("reverts a whole import, and nothing else that its session or others wrote", async () => {
    const [source, file] = [await newTree(3), join(at.directory, "export.json")];
    await menagerie("export", source, file);
    expect((await at.shell("import", file, `${source}/copy`)).code).toBe(0);
    await zk.set(source, "later");
    const zxids = await zxidsOf(`${source}/copy`);
    expect(zxids.length).toBe(34);
    expect([await undo(source, { zxid: zxids[20] }), await size(source)]).toEqual([true, 34]);
    expect((await zk.getText(source)).value).toBe("later");
  });

  test("of several txns is itself undone as a whole", async () => {
    const root = await newTree(1);
    const before = zxidText(zk.lastZxid);
    for (const name of ["n0", "n1"]) await zk.setAcl(`${root}/b0/${name}`, parseAcl("world:anyone:cdra"));
    expect(await undo(root, { from: before })).toBe(true);
    expect(await undo(root, { zxid: (await zxidsOf(root)).at(-1) })).toBe(true);
    for (const name of ["n0", "n1"]) expect(await aclOf(`${root}/b0/${name}`)).toBe("world:anyone:cdra");
  });

  test.each<[string, string, (root: string) => Promise<unknown>]>([
    ["write a znode", "cdra", (root) => zk.set(`${root}/b0`, "new")],
    ["delete a child", "crwa", (root) => zk.create(`${root}/b0/new`)],
    ["change an ACL", "cdrwa", (root) => zk.setAcl(`${root}/b0`, parseAcl("world:anyone:cdrw"))],
  ])("of several txns changes nothing if you may not %s", async (_case, perms, change) => {
    const root = await newTree(1);
    if (perms !== "cdrwa") await protect(`${root}/b0`, perms);
    const from = await overwriteLarge(root);
    await change(root);
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).toMatch(/would be rejected: You may not .*\/b0/);
    expect(await UNDOS[name]!(at, root, { from })).toMatch(/You may not .*\/b0.* Nothing was changed/);
    expect((await zk.getText(root)).value).toBe("new");
  });

  test("of several txns warns of a hard quota, and passes one that is not enforced", async () => {
    const root = await newTree(1);
    const from = await overwriteLarge(root);
    await createQuota(zk, root, { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: 1_000_000 });
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).toMatch(/hard quota is 1000000.*enforceQuota/);
    expect([await undo(root, { from }), (await zk.exists(root))!.dataLength]).toEqual([true, 600_000]);
    await zk.multi([root, `${root}/a`].map((path) => op.set(path, "new")));
    expect((await menagerie("undo", root, "--from", from, "--yes")).err).toContain("With enforceQuota");
  });

  test("of one txn reports in a dry run whether it would be rejected, and changes no znode", async () => {
    const root = await newTree(1);
    const from = zxidText(zk.lastZxid);
    await zk.set(root, "new");
    const before = await zk.exists(root);
    expect(await UNDO_DRY_RUNS[name]!(at, root, from)).not.toContain("rejected");
    expect(await zk.exists(root)).toEqual(before);
    const locked = await newTree(1);
    await protect(locked, "cdra");
    const since = zxidText(zk.lastZxid);
    await zk.set(locked, "new");
    expect(await UNDO_DRY_RUNS[name]!(at, locked, since)).toContain(`rejected: You may not write ${locked}`);
  });

  test("reverts only one of the creates of an ordinary client", async () => {
    const root = `/tree${roots++}`;
    for (const path of [root, `${root}/a`, `${root}/b`]) await anyone.create(path);
    expect([await undo(root, { zxid: (await zxidsOf(root))[1] }), await size(root)]).toEqual([true, 2]);
  });
});

describe("an undo from the files, to an ACL that does not let you read,", () => {
  let onDisk: FrontEnds;
  let zk: Client;
  const undo = (...args: string[]) =>
    onDisk.menagerie("undo", ...args, "--yes", "--data-dir", join(at.directory, "data"));
  const newZnode = async () => (await zk.create(`/tree${roots++}`, { data: "old" })).path;

  beforeAll(async () => {
    onDisk = await startFrontEnds(
      { dataDir: join(at.directory, "data"), forceSync: "no" },
      { disk: createNodeDisk(SILENT_LOG) },
    );
    zk = onDisk.zk;
  });
  afterAll(() => onDisk.close());

  test.each([
    ["cdwa", 0, "old"],
    ["cdw", 1, "new"],
  ])("with the permissions %s has the exit code %i, and leaves the %s value", async (perms, code, value) => {
    const root = await newZnode();
    await zk.setAcl(root, parseAcl(`auth::cdrwa,world:anyone:${perms}`));
    const from = zxidText(zk.lastZxid);
    await zk.setAcl(root, OPEN_ACL);
    await zk.set(root, "new");
    expect([(await undo("--from", from, root)).code, await zk.getText(root)]).toMatchObject([
      code,
      { value, stat: { aversion: 3 - code } },
    ]);
  });

  test.each([
    ["cdwa", "Undone with 3 changes"],
    ["cdw", "The undo made 3 changes, but new sequential children"],
  ])("with the permissions %s restores sequential children", async (perms, result) => {
    const root = await newZnode();
    for (const _ of [1, 2, 3]) await zk.create(`${root}/n-`, { mode: "persistent-sequential" });
    await zk.delete(`${root}/n-0000000000`);
    await zk.setAcl(root, parseAcl(`auth::cdrwa,world:anyone:${perms}`));
    await zk.deleteAll(root);
    const { out, err } = await undo(root);
    expect([out + err, await zk.countDescendants(root)]).toEqual([expect.stringContaining(result), 2]);
  });
});

test("an action changes nothing if a rule restricts a part of its subtree", async () => {
  const ruled = await startFrontEnds();
  onTestFinished(ruled.close);
  const { zk } = ruled;
  await zk.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdr"));
  const leaves = Array.from({ length: 1000 }, (_, index) => `/t/a/b/${index}`);
  await zk.multi(["/t", "/t/a", "/t/a/b", "/t/z", "/t/z/n", ...leaves].map((path) => op.create(path)));
  for (const path of ["/t/a", "/t/z/n"]) await zk.set(path, "x".repeat(600_000));
  const from = zxidText(zk.lastZxid);
  for (const path of ["/t/a", "/t/z/n"]) await zk.set(path, "new");
  await addRule(zk, { rule: "subtree /t/z write=nobody" });
  const failures = [
    ...Object.values(DELETES).map((remove) => () => remove(ruled, "/t")),
    ...Object.values(MATCH_DELETES).map((remove) => () => remove(ruled, "/t", "*")),
    ...Object.values(MOVES).map((move) => () => move(ruled, "/t", "/u")),
    ...Object.values(UNDOS).map((undo) => () => undo(ruled, "/t", { from })),
    ...["menagerie", "dashboard"].map((name) => () => ACL_CHANGES[name]!(ruled, "/t", "world:anyone:cdra")),
  ];
  const state = async () => [await zk.exists("/t/a"), await zk.countDescendants("/")];
  const before = await state();
  for (const [index, fail] of failures.entries())
    expect([await fail(), await state()], `action ${index}`).toEqual([expect.any(String), before]);
  const { code, out } = await ruled.menagerie("undo", "/t", "--from", from, "--dry-run", "--json");
  expect([code, JSON.parse(out.trim().split("\n").at(-1)!).rejection]).toEqual([0, "NOAUTH"]);
  expect(await DELETES.menagerie!(ruled, "/t/a")).toBeUndefined();
});

describe.each(rowsOf(ACL_CHANGES))("a recursive ACL change through the %s", (name, setAcl) => {
  // Apache's shell continues after each znode that it may not change, and so does ours.
  test.each(name === "shell" ? ["cdw"] : ["cdrw", "cdw"])(
    "changes nothing if a znode only grants %s",
    async (perms) => {
      const root = await newTree(2);
      await protect(`${root}/b1/n3`, perms);
      expect([await setAcl(root, "world:anyone:cdra"), await aclOf(root)]).toEqual([
        false,
        "world:anyone:cdrwa",
      ]);
    },
  );

  test("rejects an entry without its password hash", async () => {
    const root = await newTree(0);
    expect([await setAcl(root, "digest:ann:x:cdrwa"), await aclOf(root)]).toEqual([
      false,
      "world:anyone:cdrwa",
    ]);
  });

  test("reaches every znode, and is undone as a whole", async () => {
    const root = await newTree(2);
    expect([await setAcl(root, "world:anyone:cdra"), await aclOf(`${root}/b1/n3`)]).toEqual([
      true,
      "world:anyone:cdra",
    ]);
    expect(await undoAll(root, (await zxidsOf(root)).at(-1))).toBe(true);
    expect([await aclOf(root), await aclOf(`${root}/b0`)]).toEqual([
      "world:anyone:cdrwa",
      "world:anyone:cdrwa",
    ]);
  });
});

describe.each(rowsOf(MOVES))("a move through the %s", (_name, move) => {
  test("copies nothing if an original may not be deleted", async () => {
    const root = await newTree(2);
    await protect(`${root}/b1`, "crwa");
    expect([await move(root, `${root}-new`), await size(root), await size(`${root}-new`)]).toEqual([
      false,
      23,
      0,
    ]);
  });

  test("is undone as a whole", async () => {
    const root = await newTree(2);
    expect([await move(root, `${root}-new`), await size(root), await size(`${root}-new`)]).toEqual([
      true,
      0,
      23,
    ]);
    expect(await undoAll(root, (await zxidsOf(root)).at(-1))).toBe(true);
    expect([await size(root), await size(`${root}-new`)]).toEqual([23, 0]);
  });
});

/** Lets `event` happen just before the first call of a client's method that `isDue` picks, in whichever front end. */
function interfere(
  method: "multi" | "create" | "setAcl",
  isDue: (first: never) => boolean,
  event: () => Promise<unknown>,
): void {
  const original = Client.prototype[method] as (...args: unknown[]) => Promise<never>;
  const spy = vi.spyOn(Client.prototype, method).mockImplementation(async function (
    this: Client,
    ...args: unknown[]
  ) {
    if (isDue(args[0] as never)) {
      spy.mockRestore();
      await event();
    }
    return original.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

const NO_ANSWER = new ConnectionError("lost", "the connection broke", { outcome: "unknown" });
const aclsOf = async (root: string) => new Set([await aclOf(root), await aclOf(`${root}/b1/n9`)]);

/** Follows the message's advice to revert, with the identity that may write everywhere. */
async function revertAsAdvised(message: string | undefined, root: string): Promise<void> {
  const since = /(?:--from|to|after) (0x[\da-f]+)/.exec(message!)![1]!;
  expect(await menagerie("undo", "--from", since, root, "--yes", "--auth", "ann:s3cr3t")).toMatchObject({
    code: 0,
  });
}

describe("an action that stops midway says what it did, and how to finish or revert it", () => {
  test.each(Object.entries(DELETES))("a delete through the %s", async (_name, remove) => {
    const root = await newTree(110);
    const isLast = (writes: { path: string }[]) => writes.length > 100 && writes.at(-1)!.path === root;
    interfere("multi", isLast, () => protect(root, "crw"));
    const message = await remove(at, root);
    expect(message).toMatch(/(?<!least )1000 of 1211 znodes of .* were deleted\..* to finish/);
    expect(await size(root)).toBe(211);
    await revertAsAdvised(message, root);
    expect(await size(root)).toBe(1211);
  });

  test.each(Object.entries(IMPORTS))("an import through the %s", async (_name, importAll) => {
    const root = await newTree(1);
    interfere(
      "create",
      (path) => path === `${root}/b0/z`,
      () => protect(`${root}/b0`, "r"),
    );
    const message = await importAll(at, {
      root,
      znodes: ["/a", "/b0/z"].map((path) => ({ path, data: "new" })),
    });
    expect([message, await size(root)]).toEqual([
      expect.stringMatching(/1 of 2 znodes of .* were written\..* to finish/),
      13,
    ]);
    await revertAsAdvised(message, root);
    expect(await size(root)).toBe(12);
  });

  test.each(Object.entries(ACL_CHANGES))("an ACL change through the %s", async (_name, setAcl) => {
    const root = await newTree(2);
    interfere(
      "setAcl",
      (path) => path === `${root}/b1/n9`,
      () => Promise.reject(NO_ANSWER),
    );
    const message = await setAcl(at, root, "world:anyone:cdra");
    expect(message).toMatch(/At least 22 of 23 znodes of .* were given the new ACL\..* to finish/);
    expect((await aclsOf(root)).size).toBe(2);
    await revertAsAdvised(message, root);
    expect(await aclsOf(root)).toEqual(new Set(["world:anyone:cdrwa"]));
  });

  test("an ACL change of which the server rejects a part", async () => {
    const root = await newTree(2);
    interfere(
      "setAcl",
      (path) => path === `${root}/b1/n9`,
      () => zk.setAcl(`${root}/b1/n9`, OPEN_ACL),
    );
    const message = await ACL_CHANGES.menagerie!(at, root, "world:anyone:cdra");
    expect(message).toMatch(/not changed on 1 of 23 znodes.* to finish/);
    await revertAsAdvised(message, root);
    expect(await aclsOf(root)).toEqual(new Set(["world:anyone:cdrwa"]));
  });

  test.each(Object.entries(MOVES))("a move through the %s", async (_name, move) => {
    const root = await newTree(1);
    interfere(
      "create",
      (path) => path === `${root}-new/b0`,
      () => protect(`${root}-new`, "r"),
    );
    const message = await move(at, root, `${root}-new`);
    expect(message).toMatch(/1 of 12 znodes of .*-new were written\. Revert it, and then repeat it/);
    await revertAsAdvised(message, `${root}-new`);
    expect([await size(root), await size(`${root}-new`)]).toEqual([12, 0]);
  });

  test.each(Object.entries(UNDOS))("an undo through the %s", async (_name, undo) => {
    const root = await newTree(1);
    const from = zxidText(zk.lastZxid);
    for (const name of ["n0", "n1"]) await zk.setAcl(`${root}/b0/${name}`, parseAcl("world:anyone:cdra"));
    let calls = 0;
    interfere(
      "setAcl",
      () => ++calls === 2,
      () => Promise.reject(NO_ANSWER),
    );
    expect(await undo(at, root, { from })).toMatch(/1 of 2 changes.*(again.* to continue|to finish)/);
    expect(await undo(at, root, { from })).toBeUndefined();
    for (const name of ["n0", "n1"]) expect(await aclOf(`${root}/b0/${name}`)).toBe("world:anyone:cdrwa");
  });
});

test.each([
  [1, "Revert it, and then repeat it"],
  [23, "Delete the rest of the source to finish"],
])("a move that stops after %i of 23 copies gives advice that works", async (count, advice) => {
  const [root, controller] = [await newTree(2), new AbortController()];
  const onProgress = ({ copied }: MoveProgress) => void (copied === count && controller.abort());
  const options = { signal: controller.signal, dryRun: false, onProgress };
  const error = await moveSubtree(anyone, root, `${root}-new`, options).catch((error) => error);
  const { message } = cliErrorOf(error, MENAGERIE_WORDING)!;
  expect([message, await size(`${root}-new`)]).toEqual([expect.stringContaining(advice), count]);
  expect(message).not.toContain("again");
});

test("a dry run that loses its connection does not claim to have deleted", async () => {
  const lost = Object.assign(new Error("lost"), { outcome: "unknown" });
  const client = {
    chroot: "",
    get: () => zk.get("/missing"),
    exists: async () => null,
    deleteAll: () => Promise.reject(lost),
  };
  const options = { signal: new AbortController().signal, dryRun: true };
  await expect(deleteSubtree(client as unknown as Client, "/any", options)).rejects.toBe(lost);
});

test("undo PATH restores a deletion that stopped midway, and keeps the applications' writes", async () => {
  const root = await newTree(3);
  const enqueue = async (job: number) => void (await zk.create(`${root}/b2/job${job}`));
  await anyone.deleteAll(`${root}/b0`, { batchSize: 1 });
  await zk.set(root, "newer");
  await enqueue(0);
  await zk.delete(`${root}/b2/n0`);
  await anyone.deleteAll(`${root}/b1`, { batchSize: 1 });
  for (const job of [1, 2, 3]) await enqueue(job).then(() => zk.delete(`${root}/b2/n${job}`));
  expect((await menagerie("undo", root, "--yes")).out).toContain("Undone with 22 changes");
  expect((await menagerie("undo", root, "--yes")).out).toContain("nothing to undo");
  expect([await size(root), (await zk.getText(root)).value]).toEqual([34, "newer"]);
});

test("undo PATH prefers a recent partial deletion to an older one that was undone", async () => {
  const root = await newTree(3);
  await anyone.deleteAll(root);
  await menagerie("undo", root, "--yes");
  await zk.set(`${root}/b0/n0`, "newer");
  await zk.create(`${root}/b0/added`);
  await anyone.deleteAll(`${root}/b0`, { batchSize: 1 });
  expect((await menagerie("undo", root, "--yes")).out).toContain("Undone with 12 changes");
  expect([await size(root), (await zk.getText(`${root}/b0/n0`)).value]).toEqual([35, "newer"]);
});

test("undo PATH does not take one recreated znode in each branch for an undone deletion", async () => {
  const root = await newTree(14);
  const tops = Array.from({ length: 14 }, (_, at) => `${root}/b${at}`);
  const paths = tops.flatMap((top) => [...Array.from({ length: 10 }, (_, at) => `${top}/n${at}`), top]);
  await anyone.multi([...paths, root].map((path) => op.delete(path)));
  await zk.multi([root, ...tops, ...tops.map((top) => `${top}/n0`)].map((path) => op.create(path)));
  await anyone.delete(`${root}/b0/n0`);
  const { out, err } = await menagerie("undo", root, "--dry-run");
  expect(out + err).toContain("before its deletion began");
});

test("undo PATH names the deletions that it leaves out, with a command that reverts them", async () => {
  const follow = ({ err }: { err: string }) =>
    menagerie(.../undo --from \S+ --to \S+ [/\w]+/.exec(err)![0].split(" "), "--yes", "--partial");
  const root = await newTree(2);
  await zk.delete(`${root}/b1/n0`);
  await zk.set(root, "newer");
  await anyone.deleteAll(root);
  const undone = await menagerie("undo", root, "--yes");
  expect([undone.err, await size(root)]).toEqual([
    expect.stringMatching(/leaves out 1 earlier deletion.*b1\/n0/),
    22,
  ]);
  await follow(undone);
  expect([await size(root), (await zk.getText(root)).value]).toEqual([23, "newer"]);
});

test("undo --txn reverts one txn of an operation", async () => {
  const root = await newTree(1);
  await anyone.deleteAll(root, { batchSize: 1 });
  await menagerie("undo", (await zxidsOf(root)).at(-1)!, "--txn", "--yes");
  expect(await size(root)).toBe(1);
});

test("the markers of a restored sequence counter cause no warning in history", async () => {
  const root = await newTree(0);
  for (const _ of [1, 2, 3]) await zk.create(`${root}/n-`, { mode: "persistent-sequential" });
  await zk.delete(`${root}/n-0000000000`);
  await anyone.deleteAll(root);
  expect((await menagerie("undo", root, "--yes")).err).toContain("sequence counter");
  expect((await menagerie("history", root, "-R")).err).not.toContain("left out");
});

test("the dashboard lists the deleted children that are still gone", async () => {
  const root = await newTree(3);
  for (const name of ["b0", "b1", "b2"]) await anyone.deleteAll(`${root}/${name}`);
  await zk.create(`${root}/b1`);
  expect((await at.dashboard.call("deleted", { path: root })).map(({ path }) => path)).toEqual([
    `${root}/b2`,
    `${root}/b0`,
  ]);
});

test("an import spends no more on a sequence counter than its size allows, and warns instead", async () => {
  const [root, file] = [`/tree${roots++}`, join(at.directory, "counter.json")];
  const znodes = ["", "/order-0000900000"].map((path) => ({ path, data: null, acl: ["world:anyone:cdrw"] }));
  writeFileSync(file, JSON.stringify({ format: "menagerie-znodes/1", root, znodes }));
  expect(await menagerie("import", file)).toMatchObject({
    code: 0,
    err: expect.stringContaining("could not be raised"),
  });
  expect((await zk.exists(root))!.cversion).toBeLessThan(10);
});

test("control characters of a value or of an imported file are never printed raw", async () => {
  const [root, controls] = [await newTree(0), "\x1b[2J\x9b2J"];
  await zk.set(root, controls);
  const exported = { root, znodes: [{ path: "/a", data: null, acl: [`digest:${controls}:x:r`] }] };
  const { isTTY } = process.stdout;
  onTestFinished(() => void Object.assign(process.stdout, { isTTY }));
  process.stdout.isTTY = true;
  const printed = [
    (await menagerie("get", root, "--json")).out,
    (await menagerie("history", root, "--json")).out,
    await IMPORTS.menagerie!(at, exported),
    await IMPORTS.shell!(at, exported),
  ];
  const isEscaped = (text = "") => text.includes("2J") && !text.includes("\x1b[2J") && !text.includes("\x9b");
  expect(printed.map(isEscaped)).toEqual([true, true, true, true]);
});
