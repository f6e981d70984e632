// Which txns an undo takes for one operation.

import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { asOneOperation } from "../../../src/actions/operation.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, CREATOR_ACL, connect, op, parseAcl } from "../../../src/client/index.ts";
import { runQuery } from "../../../src/history/queries/run-query.ts";
import type { HistoryLine, HistoryQuery } from "../../../src/protocol/history.ts";
import { combinations } from "../../support/combinations.ts";
import { HistoryFixture } from "../../support/history/history-fixture.ts";
import { txnsIn } from "../../support/history/history-model.ts";
import {
  type InProcessServer,
  startInProcessServer,
  stopInProcessServers,
} from "../../support/servers/test-server.ts";

let server: InProcessServer;
/** Has an identity that `other` lacks. */
let zk: Client;
let other: Client;
let roots = 0;

beforeAll(async () => {
  server = await startInProcessServer({ preAllocSize: "64", forceSync: "no" });
  await server.server.ready();
  zk = await connect(`127.0.0.1:${server.port}`, { auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  other = await connect(`127.0.0.1:${server.port}`);
}, 60_000);
afterAll(async () => {
  await Promise.all([zk.close(), other.close()]);
  await stopInProcessServers();
});

async function newTree(...paths: string[]): Promise<string> {
  const root = `/case${roots++}`;
  await zk.multi(["", ...paths].map((path) => op.create(root + path, { data: "old" })));
  return root;
}

async function collect(lines: AsyncIterable<HistoryLine>): Promise<HistoryLine[]> {
  const all: HistoryLine[] = [];
  for await (const line of lines) all.push(line);
  return all;
}

const planOf = (zxid: number, client = zk) =>
  collect(sendHistoryQuery(client, { queryType: "undo", path: "/", zxid: `${zxid}` }));

/** The steps and conflicts of a plan, with paths relative to `root`. */
const summaryOf = (lines: HistoryLine[], root: string) =>
  lines.flatMap((line) => {
    if (line.type !== "step" && line.type !== "conflict") return [];
    return `${line.type === "step" ? line.op : line.type} ${line.path.slice(root.length)}`.trim();
  });

const WRITES = {
  create: (client, path, id) => client.create(path, { data: `${id}` }),
  set: (client, path, id) => client.set(path, `${id}`),
  setAcl: (client, path, id) => client.setAcl(path, parseAcl(`world:anyone:cdrwa,ip:192.0.2.${id}:r`)),
  delete: (client, path) => client.delete(path),
  replace: (client, path, id) => client.multi([op.delete(path), op.create(path, { data: `${id}` })]),
  addChild: (client, path) => client.create(`${path}/child`),
} satisfies Record<string, (client: Client, path: string, id: number) => Promise<unknown>>;

test.each([
  ["create", ["set", "setAcl", "replace", "addChild"]],
  ["set", ["set", "delete", "replace"]],
  ["setAcl", ["setAcl", "delete", "replace"]],
  ["delete", ["create"]],
  ["replace", ["set", "delete", "replace"]],
] as const)("the undo of a %s conflicts with each later write of %j", async (undone, laterWrites) => {
  for (const later of laterWrites) {
    const root = await newTree(...(undone === "create" ? [] : ["/a"]));
    await WRITES[undone](zk, `${root}/a`, 1);
    const zxid = zk.lastZxid;
    await WRITES[later](other, `${root}/a`, 2);
    expect(summaryOf(await planOf(zxid), root), later).toEqual(["conflict /a"]);
  }
});

describe("a recursive delete", () => {
  test("continues across a multi that has failed", async () => {
    const root = await newTree("/a", "/b");
    await zk.delete(`${root}/a`);
    const first = zk.lastZxid;
    await expect(zk.multi([op.delete(`${root}/b`), op.delete(`${root}/gone`)])).rejects.toThrow();
    await zk.multi([op.delete(`${root}/b`), op.delete(root)]);
    for (const zxid of [first, zk.lastZxid])
      expect(summaryOf(await planOf(zxid), root)).toEqual(["create", "create /a", "create /b"]);
  });

  test("continues across a heartbeat and a lock of its session", async () => {
    const root = await newTree("/a", "/b");
    const elsewhere = await newTree("/lock");
    await zk.delete(`${root}/a`);
    const first = zk.lastZxid;
    await zk.set(elsewhere, "alive");
    await zk.delete(`${elsewhere}/lock`);
    await zk.multi([op.delete(`${root}/b`), op.delete(root)]);
    for (const zxid of [first, zk.lastZxid])
      expect(summaryOf(await planOf(zxid), root)).toEqual(["create", "create /a", "create /b"]);
  });

  test("does not include the deletion of an earlier or later znode with the same path", async () => {
    const root = await newTree();
    const zxids: number[] = [];
    for (const data of ["first", "second", "third"]) {
      await other.create(`${root}/task`, { data });
      await zk.delete(`${root}/task`);
      zxids.push(zk.lastZxid);
    }
    for (const [at, data] of ["first", "second", "third"].entries()) {
      const [step] = await planOf(zxids[at]!);
      expect(step).toMatchObject({ op: "create", after: { data } });
    }
  });

  test.each([1, 2])("that stopped midway returns with all below the znodes of a txn of %i", async (size) => {
    const root = await newTree("/a", "/a/x", "/b", "/b/x", "/c", "/c/x");
    for (const path of ["/a/x", "/b/x", "/c/x"]) await zk.delete(root + path);
    await zk.multi(["/a", "/b"].slice(0, size).map((path) => op.delete(root + path)));
    expect(summaryOf(await planOf(zk.lastZxid), root)).toEqual(
      ["create /a", "create /a/x", "create /b", "create /b/x"].slice(0, 2 * size),
    );
  });

  test("that stopped between small txns says that the plan leaves the others", async () => {
    const root = await newTree("/a", "/a/x", "/b", "/c");
    const notesOf = async (zxid: number) =>
      (await planOf(zxid)).flatMap((line) =>
        line.type === "note" && line.text.includes("not restore") ? line.text : [],
      );
    const zxids: number[] = [];
    for (const path of ["/a/x", "/a", "/b"]) zxids.push(await zk.delete(root + path).then(() => zk.lastZxid));
    for (const zxid of zxids)
      expect(await notesOf(zxid)).toEqual([expect.stringContaining(`in ${root} just`)]);
    await zk.deleteAll(root);
    expect(await notesOf(zxids[0]!)).toEqual([]);
  });

  test("that a command has stopped between small txns is reverted whole", async () => {
    const root = await newTree("/a", "/b", "/c", "/d", "/e");
    const stop = new AbortController();
    const onProgress = (done: number) => done >= 2 && stop.abort();
    await expect(
      deleteSubtree(zk, root, { signal: stop.signal, batchSize: 1, onProgress }),
    ).rejects.toThrow();
    const { pzxid, numChildren } = (await zk.exists(root))!;
    const lines = await planOf(pzxid);
    expect(numChildren).toBeLessThan(4);
    expect(summaryOf(lines, root)).toHaveLength(5 - numChildren);
    expect(JSON.stringify(lines)).not.toContain("not restore");
  });

  test("below a parent that the viewer may not list reveals neither names nor data", async () => {
    const root = await newTree("/hidden", "/hidden/x");
    await zk.setAcl(root, CREATOR_ACL);
    await zk.deleteAll(`${root}/hidden`, { batchSize: 1 });
    expect((await planOf(zk.lastZxid, other)).filter(({ type }) => type !== "range")).toEqual([
      { type: "conflict", path: root, reason: "you may not read it" },
    ]);
  });

  test("says that it returns to the state before another client's write", async () => {
    const root = await newTree("/a");
    await zk.delete(`${root}/a`);
    await other.set(root, "theirs");
    await zk.delete(root);
    const lines = await planOf(zk.lastZxid);
    expect(summaryOf(lines, root)).toEqual(["create", "create /a"]);
    expect(JSON.stringify(lines)).toContain("Other clients changed these znodes during the operation");
  });
});

describe("a marked operation", () => {
  test.each([...combinations(["set", "setAcl", "addChild"], ["", "/a/x", "/c"]), ["set", "/a"] as const])(
    "does not revert another client's %s at %j meanwhile",
    async (write, path) => {
      const root = await newTree("/a", "/a/x", "/b", "/c");
      let zxid = 0;
      await asOneOperation(zk, root, async () => {
        await zk.set(`${root}/a`, "ours");
        await WRITES[write](other, root + path, 2);
        zxid = (await zk.set(`${root}/b`, "ours")).mzxid;
      });
      expect(summaryOf(await planOf(zxid), root)).toEqual([
        path === "/a" ? "conflict /a" : "setData /a",
        "setData /b",
      ]);
    },
  );

  test("continues across a pause that has delayed its markers", async () => {
    const root = await newTree();
    const zxids: number[] = [];
    await asOneOperation(zk, root, async () => {
      for (const name of ["a", "b"]) zxids.push((await zk.create(`${root}/${name}`)).stat.czxid);
    });
    await zk.create(`${root}/later`);
    const txns = txnsIn(`${server.dataDir}/version-2`).map((txn) => ({
      ...txn,
      header: { ...txn.header, time: txn.header.zxid < zxids[1]! ? 0 : 30_000 },
    }));
    const reader = new HistoryFixture().log(txns).snapshot([]).reader();
    const nothing = async () => undefined;
    const options = { reader, findActor: nothing, nextTurn: nothing, nowMs: 0 };
    for (const zxid of zxids) {
      const lines = await collect(runQuery({ queryType: "undo", path: "/", zxid: `${zxid}` }, options));
      expect(summaryOf(lines, root)).toEqual(["delete /b", "delete /a"]);
    }
  });
});

describe("a plan with several levels", () => {
  test("keeps every ancestor of a znode that another client has added, and deletes their siblings", async () => {
    const root = await newTree("/a", "/a/x", "/a/y", "/b", "/b/x", "/b/y");
    const zxid = zk.lastZxid;
    await other.create(`${root}/a/x/theirs`);
    expect(summaryOf(await planOf(zxid), root)).toEqual([
      "delete /b/y",
      "delete /b/x",
      "delete /b",
      "delete /a/y",
      "conflict /a/x",
      "conflict /a",
      "conflict",
    ]);
  });

  test("restores nothing below a znode that has become ephemeral, and all that follows it", async () => {
    const root = await newTree("/a", "/a/x", "/a/x/y", "/b", "/b/x");
    await zk.multi(["/a/x/y", "/a/x", "/a", "/b/x", "/b"].map((path) => op.delete(root + path)));
    const zxid = zk.lastZxid;
    await other.create(`${root}/a`, { mode: "ephemeral" });
    expect(summaryOf(await planOf(zxid), root)).toEqual([
      "conflict /a",
      "conflict /a/x",
      "conflict /a/x/y",
      "create /b",
      "create /b/x",
    ]);
  });

  test.each([1, 2])(
    "opens an ACL only after it has deleted both new children (deleted: %i)",
    async (count) => {
      const root = await newTree("/old", "/old/x");
      const from = zk.lastZxid;
      await zk.setAcl(root, CREATOR_ACL);
      await zk.multi([op.delete(`${root}/old/x`), op.delete(`${root}/old`)]);
      const zxids = [];
      for (const name of "ab") zxids.push((await zk.create(`${root}/${name}`)).stat.czxid);
      const plan = await collect(
        sendHistoryQuery(zk, { queryType: "undo", path: root, from: `${from}`, to: `${zxids[count - 1]}` }),
      );
      const first = count === 1 ? ["delete /a", "conflict"] : ["delete /b", "delete /a", "setACL"];
      expect(summaryOf(plan, root)).toEqual([...first, "create /old", "create /old/x"]);
    },
  );

  test("covers more znodes than the index looks up singly", async () => {
    const names = Array.from({ length: 70 }, (_, at) => `/${at + 10}`);
    const root = await newTree(...names);
    await zk.multi(names.map((name) => op.set(root + name, "new")));
    const zxid = zk.lastZxid;
    await other.set(`${root}/79`, "theirs");
    expect(summaryOf(await planOf(zxid), root)).toEqual(
      names.map((name) => `${name === "/79" ? "conflict" : "setData"} ${name}`),
    );
  });
});

describe("a viewer", () => {
  const queriesAt = (path: string, zxid: number): HistoryQuery[] => [
    { queryType: "changes", path, depth: -1 },
    { queryType: "state", path, depth: -1, at: `${zxid}` },
    { queryType: "diff", path, from: `${zxid}` },
    { queryType: "undo", path, from: `${zxid}` },
  ];

  test.each([false, true])(
    "sees below a deleted private ancestor only if that was opened again (%s)",
    async (isOpened) => {
      const root = await newTree("/a", "/a/b", "/a/b/secret", "/later");
      const zxid = zk.lastZxid;
      await zk.setAcl(`${root}/a`, CREATOR_ACL);
      if (isOpened) await zk.setAcl(`${root}/a`, parseAcl("world:anyone:cdrwa"));
      await zk.deleteAll(`${root}/a`);
      await zk.set(`${root}/later`, "new");
      for (const query of queriesAt(root, zxid)) {
        const text = JSON.stringify(await collect(sendHistoryQuery(other, query)));
        expect(
          [/secret/.test(text), /left out|hidden|may not read/.test(text), /later/.test(text)],
          query.queryType,
        ).toEqual([isOpened, !isOpened || query.queryType === "changes", true]);
      }
    },
  );

  test("sees no data that was private at either end of a comparison", async () => {
    const root = await newTree();
    const { stat } = await zk.create(`${root}/a`, { data: "secret", acl: CREATOR_ACL });
    await zk.multi([op.delete(`${root}/a`), op.create(`${root}/a`)]);
    const backwards: HistoryQuery = { queryType: "diff", path: root, from: "now", to: `${stat.czxid}` };
    for (const query of [...queriesAt(root, stat.czxid), backwards])
      expect(JSON.stringify(await collect(sendHistoryQuery(other, query)))).not.toContain("secret");
  });

  test("cannot see past a revocation by comparing backwards", async () => {
    const root = await newTree("/a");
    const to = `${zk.lastZxid}`;
    await zk.setAcl(`${root}/a`, CREATOR_ACL);
    await zk.delete(`${root}/a`);
    expect(
      (await collect(sendHistoryQuery(other, { queryType: "diff", path: root, from: "now", to })))[0],
    ).toEqual({ type: "hidden", path: `${root}/a` });
  });
});
