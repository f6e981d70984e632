// What every action guarantees, checked through every front end that offers it.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { addRule } from "../../../src/actions/rules.ts";
import { op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import {
  ACL_CHANGES,
  DELETES,
  type FrontEnds,
  IMPORTS,
  MATCH_DELETES,
  MOVES,
  READS,
  startFrontEnds,
  UNDOS,
  WRITES,
} from "../../support/cli/front-ends.ts";
import {
  aclOf,
  anyone,
  at,
  menagerie,
  newRoot,
  newTree,
  protect,
  rowsOf,
  size,
  undoAll,
  useFrontEnds,
  zk,
  zxidsOf,
} from "../../support/cli/shared-front-ends.ts";

useFrontEnds();

describe.each(Object.keys(READS))("a value through the %s", (name) => {
  const read = (path: string) => READS[name]!(at, path);
  const write = (path: string, text: string, version: number) => WRITES[name]!(at, path, text, version);

  test("keeps every byte", async () => {
    const path = await newTree(0);
    const data = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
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
    ["writes nothing if its last znode may not be created", "rw", false, 12],
    ["writes all of it otherwise", "crw", true, 14],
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

test("an action changes nothing if a rule restricts a part of its subtree", async () => {
  const ruled = await startFrontEnds();
  onTestFinished(ruled.close);
  const { zk } = ruled;
  await zk.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdr"));
  await addRule(zk, { rule: "subtree /t history=ip:127.0.0.1" });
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

  test("is not undone unless the user confirms the wider ACL", async () => {
    const root = await newTree(1);
    const from = zxidText(zk.lastZxid);
    await setAcl(root, "world:anyone:cdra");
    expect(await UNDOS[name]!(at, root, { from, widenAcls: false })).toMatch(
      /--widen-acls|Nothing was restored/,
    );
    expect(await aclOf(root)).toBe("world:anyone:cdra");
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

test("the markers of a restored sequence counter cause no warning in history", async () => {
  const root = await newTree(0);
  for (const _ of [1, 2, 3]) await zk.create(`${root}/n-`, { mode: "persistent-sequential" });
  await anyone.deleteAll(root);
  expect((await menagerie("undo", root, "--yes")).err).toContain("sequence counter");
  expect((await menagerie("history", root, "-R")).err).not.toContain("left out");
});

test("the dashboard lists the deleted children that are still gone", async () => {
  const root = await newTree(3);
  for (const name of ["b0", "b1", "b2"]) await anyone.deleteAll(`${root}/${name}`);
  await zk.create(`${root}/b1`);
  expect((await at.dashboard.call("deleted", { path: root })).deletions.map(({ path }) => path)).toEqual([
    `${root}/b2`,
    `${root}/b0`,
  ]);
});

test("an import spends no more on a sequence counter than its size allows, and fails instead", async () => {
  const root = newRoot();
  const file = join(at.directory, "counter.json");
  const znodes = ["", "/order-0000900000"].map((path) => ({ path, data: null, acl: ["world:anyone:cdrw"] }));
  writeFileSync(file, JSON.stringify({ format: "menagerie-znodes/1", root, znodes }));
  expect(await menagerie("import", file)).toMatchObject({
    code: 1,
    err: expect.stringContaining("could not be raised"),
  });
  expect((await zk.exists(root))!.cversion).toBeLessThan(10);
});

test("control characters of a value or of an imported file are never printed raw", async () => {
  const root = await newTree(0);
  const controls = "\x1b[2J\x9b2J";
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
