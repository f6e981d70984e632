import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { runHistorical } from "../../../../src/cli/commands/history/run-historical.ts";
import { plainConsole } from "../../../../src/cli/print/output.ts";
import { painter } from "../../../../src/cli/print/painter.ts";
import { parseHistoricalArgs } from "../../../../src/cli/shell/commands/historical.ts";
import { sendHistoryQuery } from "../../../../src/client/feed/send-history-query.ts";
import { type ACL, type Client, connect, op, Perms, parseAcl } from "../../../../src/client/index.ts";
import { markerOf, REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import { MULTI_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { COUNTER_MAX, counterMarker, counterOf } from "../../../../src/protocol/counter-marker.ts";
import { Queue } from "../../../../src/recipes/index.ts";
import { runHistoricalCommand } from "../../../support/history/run-command.ts";
import {
  type InProcessServer,
  startInProcessServer,
  stopInProcessServers,
} from "../../../support/servers/test-server.ts";

const OPEN = parseAcl("world:anyone:cdrwa");
let server: InProcessServer;
/** Has the identities of both ann and bob. */
let zk: Client;
let readers: Record<"ann" | "bob" | "anyone", Client>;
let acls: Record<"ann" | "bob" | "anyone" | "annReadOnly", readonly ACL[]>;
let paths = 0;

beforeAll(async () => {
  server = await startInProcessServer({ preAllocSize: "64", forceSync: "no" });
  await server.server.ready();
  const open = (...users: string[]) =>
    connect(`127.0.0.1:${server.port}`, {
      auth: users.map((user) => ({ scheme: "digest", auth: `${user}:s3cr3t` })),
    });
  zk = await open("ann", "bob");
  readers = { ann: await open("ann"), bob: await open("bob"), anyone: await open() };
  await zk.create("/ids", { acl: parseAcl("auth::cdrwa") });
  const { acl } = await zk.getAcl("/ids");
  const of = (user: string) => acl.filter(({ id }) => id.id!.startsWith(user));
  const annReadOnly = of("ann").map(({ id }) => ({ id, perms: Perms.read | Perms.admin }));
  acls = { ann: of("ann"), bob: of("bob"), anyone: OPEN, annReadOnly };
}, 60_000);
afterAll(async () => {
  for (const client of [zk, ...Object.values(readers)]) await client.close();
  await stopInProcessServers();
});

const newPath = () => `/case${paths++}`;
const text = async (path: string) => Buffer.from((await zk.get(path)).data ?? []).toString();
const names = async (path: string) => (await zk.children(path)).children.sort();
const undo = (args: string, prompt?: () => Promise<string>) =>
  runHistoricalCommand(
    `undo ${args} --server 127.0.0.1:${server.port} --auth ann:s3cr3t --auth bob:s3cr3t`,
    prompt,
  );
const append = async (parent: string) =>
  (await zk.create(`${parent}/n-`, { mode: "persistent-sequential" })).path;

async function raiseCounter(client: Client, path: string, counter: number): Promise<void> {
  await client.multi([op.create(counterMarker(path, counter)), op.delete(counterMarker(path, counter))]);
}

/** Runs an undo that calls `afterWrite` after each of its txns, and resolves with its output and its error message. */
async function undoStepwise(args: string, afterWrite: (count: number) => unknown): Promise<string> {
  let output = "";
  let count = 0;
  const print = (piece: string) => (output += piece);
  const client = new Proxy(zk, {
    get(target, name: "multi") {
      if (typeof target[name] !== "function") return target[name];
      const call = (target[name] as (...args: unknown[]) => Promise<unknown>).bind(target);
      if (!["multi", MULTI_IF_UNCHANGED, "setAcl"].includes(name)) return call;
      return async (...args: unknown[]) => {
        const result = await call(...args);
        const isMarker =
          name === "multi" && (args[0] as { type: string }[]).every(({ type }) => type === "check");
        if (!isMarker) await afterWrite(++count);
        return result;
      };
    },
  }) as Client;
  await runHistorical("undo", parseHistoricalArgs("undo", [...args.split(" "), "--yes", "--widen-acls"]), {
    sendQuery: (query) => sendHistoryQuery(zk, query),
    client,
    prompt: undefined,
    undoCommand: (words) => `menagerie undo ${words}`,
    console: plainConsole({ out: print, err: print }),
    paint: painter(false, {}),
    isJson: false,
    signal: new AbortController().signal,
  }).catch((error) => print(error.message));
  return output;
}

const interruptAfter = (last: number) => (count: number) => {
  if (count === last) throw new Error("The connection was lost");
};

/** What a client can learn about a znode by reading it and its history. */
async function visibleTo(client: Client, path: string): Promise<string> {
  const seen: unknown[] = [];
  const denied = (error: { code: string }) => expect(error.code).toBe("NOAUTH");
  await client.get(path).then(({ data }) => seen.push(Buffer.from(data ?? []).toString()), denied);
  await client.children(path).then(({ children }) => seen.push(children), denied);
  await (async () => {
    for await (const line of sendHistoryQuery(client, { queryType: "changes", path, depth: -1 }))
      seen.push(line);
  })().catch(denied);
  return JSON.stringify(seen);
}

describe("ACLs", () => {
  /** Replaces the data, the child and the ACL of a znode, without ever mixing the old and the new. */
  async function replaced(old: keyof typeof acls, present: keyof typeof acls) {
    const path = newPath();
    const writable = acls[old === "annReadOnly" ? "ann" : old];
    await zk.multi([op.create(path, { data: "OLD", acl: writable }), op.create(`${path}/OLD`)]);
    await zk.setAcl(path, acls[old]);
    const from = zk.lastZxid;
    await zk.setAcl(path, writable);
    await zk.multi([op.set(path, ""), op.delete(`${path}/OLD`)]);
    await zk.setAcl(path, acls[present]);
    await zk.multi([op.set(path, "NEW"), op.create(`${path}/NEW`)]);
    return { path, args: `--from ${from} --to ${zk.lastZxid} ${path}` };
  }

  describe.each([
    ["ann", "anyone", { anyone: "OLD" }, 3],
    ["anyone", "ann", { anyone: "NEW" }, 2],
    ["ann", "bob", { bob: "OLD", ann: "NEW" }, 3],
    ["annReadOnly", "bob", { bob: "OLD", ann: "NEW" }, 4],
  ] as const)("of %s, restored over that of %s", (old, present, hidden, txns) => {
    async function expectHidden(path: string) {
      for (const [reader, secret] of Object.entries(hidden))
        expect(await visibleTo(readers[reader as "ann"], path), reader).not.toContain(secret);
    }
    async function expectRestored(path: string) {
      expect([await text(path), await names(path), (await zk.getAcl(path)).acl]).toEqual([
        "OLD",
        ["OLD"],
        acls[old],
      ]);
      await expectHidden(path);
    }

    test("no txn reveals data or a name", async () => {
      const { path, args } = await replaced(old, present);
      const output = await undoStepwise(args, () => expectHidden(path));
      expect(output).toMatch(new RegExp(`This takes ${txns} txns.*Undone with 4 changes`, "s"));
      await expectRestored(path);
    });

    test("the undo continues after an interruption at any txn", async () => {
      for (let last = 1; last <= txns; last++) {
        const { path, args } = await replaced(old, present);
        expect(await undoStepwise(args, interruptAfter(last))).toContain("connection was lost");
        expect(await undoStepwise(args, () => expectHidden(path))).toMatch(/Undone|nothing to undo/);
        await expectRestored(path);
      }
    });
  });

  test("a feed without a password never gets the restored secret", async () => {
    const { path, args } = await replaced("ann", "anyone");
    const from = zk.lastZxid;
    expect((await undo(`${args} --yes`)).code).toBe(0);
    await zk.multi([op.set(path, "public"), op.delete(`${path}/OLD`)]);
    await zk.setAcl(path, OPEN);
    await zk.set(path, "last");
    const seen: string[] = [];
    for await (const change of readers.anyone.changes(path, { from, recursive: true })) {
      seen.push(`${change.path} ${Buffer.from(change.data ?? [])}`);
      if (seen.at(-1)!.endsWith("last")) break;
    }
    expect(seen.join()).not.toContain("OLD");
  });

  test("old data and old names do not return under an ACL that was opened since", async () => {
    const path = newPath();
    await zk.multi([op.create(path, { data: "OLD", acl: acls.ann }), op.create(`${path}/OLD`)]);
    await zk.multi([op.set(path, "placeholder"), op.delete(`${path}/OLD`)]);
    const zxid = zk.lastZxid;
    await zk.setAcl(path, OPEN);
    for (const scope of ["/", path, `${path}/OLD`]) {
      const { code, out } = await undo(`${zxid} ${scope} --yes --partial`);
      expect([code, out]).toEqual([1, expect.stringContaining("would reveal its name")]);
      expect(out.includes("more open now than it was for the old data")).toBe(scope !== `${path}/OLD`);
    }
    expect(await visibleTo(readers.anyone, path)).not.toContain("OLD");
    await zk.setAcl(path, acls.ann);
    expect((await undo(`${zxid} --yes --widen-acls`)).out).toContain("Undone with 2 changes");
  });

  test.each([
    ["data that was written since", (path: string) => zk.set(path, "NEW")],
    ["the names of children", (path: string) => zk.create(`${path}/NEW`)],
  ])("an old open ACL does not return over %s", async (reason, write) => {
    const path = newPath();
    await zk.multi([op.create(path), op.create(`${path}/known`)]);
    await zk.setAcl(path, acls.ann);
    const zxid = zk.lastZxid;
    const writeDuringPrompt = () => write(path).then(() => "y");
    expect((await undo(`${zxid} --widen-acls`, writeDuringPrompt)).err).toContain(
      `another client has changed ${path}`,
    );
    for (const args of [`${zxid}`, `--from ${zxid - 1} --to ${zxid} ${path}`])
      expect(await undo(`${args} --yes --partial`)).toMatchObject({
        code: 1,
        out: expect.stringContaining(reason),
      });
    expect((await zk.getAcl(path)).acl).toEqual(acls.ann);
  });

  test("an ACL stays closed if a child appears during the undo", async () => {
    const { path, args } = await replaced("anyone", "ann");
    expect(await undoStepwise(args, () => zk.create(`${path}/late`))).toContain(
      "Only 3 of 4 changes were made",
    );
    expect((await zk.getAcl(path)).acl).toEqual(acls.ann);
  });

  test("a name does not return below a parent that is opened during the prompt", async () => {
    const path = newPath();
    await zk.multi([op.create(path, { acl: acls.ann }), op.create(`${path}/OLD`)]);
    await zk.delete(`${path}/OLD`);
    const { err } = await undo(`${zk.lastZxid}`, () => zk.setAcl(path, OPEN).then(() => "y"));
    expect([err, await names(path)]).toEqual([expect.stringContaining("another client has changed"), []]);
  });
});

describe("sequence counters", () => {
  test("a restored queue accepts new items, after the old ones", async () => {
    const path = newPath();
    const queue = new Queue(zk, path);
    for (let item = 1; item <= 8; item++) await queue.put(`${item}`);
    for (let item = 1; item <= 5; item++) await queue.take();
    const from = zk.lastZxid;
    await zk.deleteAll(path);
    expect((await undo(`--from ${from} ${path} --yes`)).code).toBe(0);
    for (let item = 9; item <= 20; item++) await queue.put(`${item}`);
    for (let item = 6; item <= 20; item++) expect(Buffer.from(await queue.take()).toString()).toBe(`${item}`);
  });

  describe.each(["persistent", "container"] as const)("of nested %s parents", (mode) => {
    test.each([7, 1_500_000_000, COUNTER_MAX - 4])(
      "return at %i in the txn that restores them",
      async (counter) => {
        const outer = newPath();
        await zk.create(outer, { mode });
        await raiseCounter(zk, outer, counter);
        const inner = await append(outer);
        await raiseCounter(zk, inner, counter);
        const items = [await append(inner), await append(inner)];
        const from = zk.lastZxid;
        await zk.deleteAll(outer);
        let txns = 0;
        expect(await undoStepwise(`--from ${from} ${outer}`, () => txns++)).toContain(
          "Undone with 4 changes",
        );
        expect([txns, (await append(outer)) > inner, (await append(inner)) > items[1]!]).toEqual([
          1,
          true,
          true,
        ]);
        expect(await names(inner)).toHaveLength(3);
      },
    );
  });

  test("an empty parent does not repeat its numbers, and an empty container is not made deletable", async () => {
    const path = newPath();
    await zk.multi([op.create(path), op.create(`${path}/box`, { mode: "container" })]);
    const last = await append(path);
    await zk.multi([op.delete(last), op.create(`${path}/box/a`), op.delete(`${path}/box/a`)]);
    await zk.multi([op.delete(`${path}/box`), op.delete(path)]);
    await undo(`${zk.lastZxid} --yes`);
    expect([(await append(path)) > last, (await zk.exists(`${path}/box`))!.cversion]).toEqual([true, 0]);
  });

  test.each(["the parent", "the item"])(
    "the counter of a recreated parent is raised by an undo of %s",
    async (scope) => {
      const path = newPath();
      await zk.create(path);
      await raiseCounter(zk, path, 50);
      const item = await append(path);
      await zk.delete(item);
      const zxid = zk.lastZxid;
      await zk.multi([op.delete(path), op.create(path)]);
      expect((await undo(`${zxid} ${scope === "the item" ? item : path} --yes`)).code).toBe(0);
      expect((await append(path)) > item).toBe(true);
    },
  );

  test("a chosen name that ends in ten digits does not move the counter", async () => {
    const path = newPath();
    await zk.multi([op.create(path), op.create(`${path}/at-1700000000`)]);
    await zk.multi([op.delete(`${path}/at-1700000000`), op.delete(path)]);
    await undo(`${zk.lastZxid} --yes`);
    expect(await append(path)).toBe(`${path}/n-0000000001`);
  });

  test("a marker needs ADMIN, and never lowers a counter", async () => {
    const path = newPath();
    await zk.create(path, { acl: [...acls.ann, ...parseAcl("world:anyone:cdr")] });
    const counters: number[] = [];
    for (const [client, counter] of [
      [readers.bob, 500],
      [zk, 500],
      [zk, 5],
      [zk, COUNTER_MAX + 1],
    ] as const) {
      await raiseCounter(client, path, counter);
      counters.push(counterOf((await zk.exists(path))!));
    }
    expect(counters).toEqual([1, 500, 501, 502]);
  });

  /** Deletes a parent with one sequential child, whose ACL gave everybody `perms`. */
  async function deletedQueue(counter: number, perms: string) {
    const path = newPath();
    await zk.create(path);
    await raiseCounter(zk, path, counter);
    const item = await append(path);
    await zk.setAcl(path, parseAcl(`world:anyone:${perms}`));
    const from = zk.lastZxid;
    if (!perms.includes("d")) await zk.setAcl(path, OPEN);
    await zk.deleteAll(path);
    return { path, item, args: `--from ${from} --to ${zk.lastZxid} ${path}` };
  }

  test("without ADMIN the counter is advanced by creates, also after an interruption", async () => {
    const { path, item, args } = await deletedQueue(1800, "cdrw");
    expect(await undoStepwise(args, interruptAfter(2))).toContain("connection was lost");
    expect((await undo(`${args} --yes`)).out).toContain("Undone");
    expect([(await append(path)) > item, (await names(path)).length]).toEqual([true, 2]);
    expect((await undo(`${args} --yes`)).out).toContain("nothing to undo");
  });

  test.each([
    [2_000_000, "cdrw"],
    [10, "crwa"],
  ])("a counter of %i that the permissions %s cannot raise fails the command", async (counter, perms) => {
    const { item, args } = await deletedQueue(counter, perms);
    expect(await undo(`${args} --yes`)).toMatchObject({
      code: 1,
      err: expect.stringContaining("could not be raised"),
    });
    expect(await zk.exists(item)).not.toBeNull();
  });
});

test("an undo of the whole tree leaves a redaction alone", async () => {
  const path = newPath();
  const from = (await zk.set("/ids", "")).mzxid;
  await zk.multi([op.create(path), op.create(REDACTIONS_PATH), op.create(markerOf("/gone"))]);
  expect((await undo(`--from ${from} / --yes`)).out).toMatch(
    /a redaction cannot be undone.*Undone with 1 change/s,
  );
  expect(await zk.exists(path)).toBeNull();
});

describe("a deleted tree with a parent that denies CREATE", () => {
  async function deleted(acl: readonly ACL[]) {
    const path = newPath();
    await zk.multi(["", "/a", "/r", "/r/k", "/r/k/deep", "/z"].map((name) => op.create(path + name)));
    await zk.setAcl(`${path}/r`, acl);
    const from = zk.lastZxid;
    await zk.setAcl(`${path}/r`, OPEN);
    await zk.deleteAll(path);
    return { path, args: `--from ${from} --to ${zk.lastZxid} ${path}` };
  }

  test.each(["world:anyone:ra", "world:anyone:ra,ip:10.0.0.1:c"])(
    "is a conflict under %s before the first write, and --partial restores the rest",
    async (entries) => {
      const acl = parseAcl(entries);
      const { path, args } = await deleted(acl);
      const output = await undoStepwise(args, () => {});
      expect(output).toContain(`conflict ${path}/r/k: the ACL of its parent does not let you create it`);
      expect(output).toContain("Nothing was changed, because of 2 conflicts. Add --partial");
      expect(await zk.exists(path)).toBeNull();
      expect(await undoStepwise(`${args} --partial`, () => {})).toContain("Undone with 4 changes");
      expect(await names(path)).toEqual(["a", "r", "z"]);
      expect((await zk.getAcl(`${path}/r`)).acl).toEqual(acl);
      expect(await undoStepwise(args, () => {})).toContain("because of 2 conflicts");
      await zk.setAcl(`${path}/r`, parseAcl("world:anyone:cra"));
      expect(await undoStepwise(`${args} --partial`, () => {})).toContain("Undone with 2 changes");
      expect(await names(`${path}/r/k`)).toEqual(["deep"]);
    },
  );

  test("is restored for a user whom the ACL exempts", async () => {
    const { path, args } = await deleted(parseAcl("world:anyone:ra,ip:127.0.0.0/8:c"));
    expect(await undoStepwise(args, () => {})).toContain("Undone with 6 changes");
    expect(await names(`${path}/r`)).toEqual(["k"]);
  });
});

test("a large undo is summarized, runs in batches alongside a producer, and continues after an interruption", async () => {
  const path = newPath();
  await zk.create(path, { mode: "container" });
  const item = op.create(`${path}/n-`, { data: "x".repeat(500), mode: "persistent-sequential" });
  for (const batch of zk.batches(Array.from({ length: 4000 }, () => item))) await zk.multi(batch);
  const old = await names(path);
  const from = zk.lastZxid;
  await zk.deleteAll(path);
  const added: string[] = [];
  const output = await undoStepwise(`--from ${from} ${path}`, async (count) => {
    added.push((await append(path)).slice(path.length + 1));
    interruptAfter(2)(count);
  });
  expect(output).toMatch(
    /In all: 4001 create\..*This takes 5 txns.*998 of 4001 changes made.*At least 998 of 4001/s,
  );
  expect(output.split("\n").length).toBeLessThan(40);
  expect(await names(path)).toHaveLength(1997 + 2);
  const [rangeFlags] = /--from \S+ --to \S+/.exec(output)!;
  expect((await undo(`${rangeFlags} ${path} --yes`)).out).toContain("Undone with 2003 changes");
  expect(await names(path)).toEqual([...old, ...added]);
  expect(await text(`${path}/${old.at(-1)}`)).toBe("x".repeat(500));
}, 60_000);
