// Cost follows the job, through every front end. The server counts requests and bytes, so nothing is timed.

import { constants } from "node:buffer";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { decodeExport } from "../../../src/cli/views/export-input.ts";
import { showTree } from "../../../src/cli/views/tree.ts";
import { jsonLine } from "../../../src/cli/views/view-context.ts";
import { ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { op } from "../../../src/client/index.ts";
import { LIST_MANY } from "../../../src/protocol/children-scan.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { QueryPages } from "../../../src/server/history/query-pages.ts";
import { viewContext } from "../../support/cli/command-contexts.ts";
import {
  ACL_CHANGES,
  DELETES,
  type FrontEnds,
  IMPORTS,
  MOVES,
  SUBTREE_READS,
  startFrontEnds,
  UNDOS,
  WRITES,
} from "../../support/cli/front-ends.ts";

const ZNODES = 80;
/** The bounds for each znode. Work that grows with the square of the width or depth exceeds them. */
const REQUESTS_MAX = 15;
const PATH_COPIES_MAX = 20;
/** What a request and its reply take besides the path. */
const FRAME_BYTES = 100;

let at: FrontEnds;
let roots = 0;

beforeAll(async () => {
  at = await startFrontEnds();
});
afterAll(() => at.close());

async function load() {
  const counts = (await (await at.get("/commands/monitor")).json()) as Record<string, number>;
  return { requests: counts.packets_received!, bytes: counts.bytes_received_count! + counts.response_bytes! };
}

test.each(Object.entries(UNDOS))(
  "an undo through the %s needs few requests and bytes for a large deletion",
  async (name, undo) => {
    const root = `/tree${roots++}`;
    const paths = [root, ...Array.from({ length: 2999 }, (_, index) => `${root}/${index}`)];
    for (const batch of at.zk.batches(paths.map((path) => op.create(path)))) await at.zk.multi(batch);
    await at.anyone.deleteAll(root);
    const original = QueryPages.prototype.next;
    let bytes = 0;
    const spy = vi.spyOn(QueryPages.prototype, "next").mockImplementation(async function (this: QueryPages) {
      const page = await original.call(this);
      bytes += page?.length ?? 0;
      return page;
    });
    onTestFinished(() => spy.mockRestore());
    const before = await load();
    expect(await undo(at, root)).toBeUndefined();
    const requests = (await load()).requests - before.requests;
    expect(await at.zk.countDescendants(root)).toBe(paths.length - 1);
    expect(requests).toBeLessThan(paths.length / 20);
    expect(bytes).toBeGreaterThan(0);
    // The dashboard holds nothing between its calls, so it searches three times and plans twice.
    expect(bytes / paths.length).toBeLessThan(name === "dashboard" ? 1300 : 550);
  },
);

describe.each([
  ["wide", (index: number) => `/child-${index}`],
  ["deep", (index: number) => "/d".repeat(index + 1)],
])("on a %s subtree", (_shape, pathAt) => {
  const paths = ["", ...Array.from({ length: ZNODES }, (_, index) => pathAt(index))];
  const size = async (root: string) =>
    (await at.zk.exists(root)) ? 1 + (await at.zk.countDescendants(root)) : 0;

  async function newTree(): Promise<string> {
    const root = `/tree${roots++}`;
    for (const batch of at.zk.batches(paths.map((path) => op.create(root + path)))) await at.zk.multi(batch);
    return root;
  }

  async function expectCheap<T>(action: () => Promise<T>): Promise<T> {
    const before = await load();
    const result = await action();
    const after = await load();
    const requests = (after.requests - before.requests) / paths.length;
    const copies =
      (after.bytes - before.bytes) / paths.reduce((sum, path) => sum + FRAME_BYTES + path.length, 0);
    // The lower bound shows that the counters see this front end.
    expect(requests).toBeGreaterThan(0);
    expect(requests).toBeLessThan(REQUESTS_MAX);
    expect(copies).toBeLessThan(PATH_COPIES_MAX);
    return result;
  }

  test.each(Object.entries(SUBTREE_READS))("a read through the %s", async (_name, read) => {
    const root = await newTree();
    expect(await expectCheap(() => read(at, root))).toContain(paths.at(-1));
  });

  test.each(Object.entries(DELETES))("a delete through the %s", async (_name, remove) => {
    const root = await newTree();
    // Without the single request for small subtrees, this takes the route of the large ones.
    const { offers } = ServerOffer.prototype;
    const spy = vi.spyOn(ServerOffer.prototype, "offers").mockImplementation(async function (
      this: ServerOffer,
      opcode,
      options,
    ) {
      return opcode !== OpCode.removeRecursive && offers.call(this, opcode, options);
    });
    onTestFinished(() => spy.mockRestore());
    expect([await expectCheap(() => remove(at, root)), await size(root)]).toEqual([undefined, 0]);
  });

  test.each(Object.entries(UNDOS))("an undo through the %s", async (_name, undo) => {
    const root = await newTree();
    await at.anyone.deleteAll(root);
    expect([await expectCheap(() => undo(at, root)), await size(root)]).toEqual([undefined, paths.length]);
  });

  test.each(Object.entries(ACL_CHANGES))("an ACL change through the %s", async (_name, setAcl) => {
    const root = await newTree();
    expect(await expectCheap(() => setAcl(at, root, "world:anyone:cdra"))).toBeUndefined();
    expect(await at.zk.exists(root + paths.at(-1))).toMatchObject({ aversion: 1 });
  });

  test.each(Object.entries(IMPORTS))(
    "an import through the %s, and its dry run",
    async (_name, importAll) => {
      const exported = { root: `/tree${roots++}`, znodes: paths.map((path) => ({ path, data: null })) };
      for (const isDryRun of [true, false]) {
        expect(await expectCheap(() => importAll(at, exported, isDryRun))).toBeUndefined();
        expect(await size(exported.root)).toBe(isDryRun ? 0 : paths.length);
      }
    },
  );

  test.each(Object.entries(MOVES))("a move through the %s, and its dry run", async (_name, move) => {
    const root = await newTree();
    for (const isDryRun of [true, false]) {
      expect(await expectCheap(() => move(at, root, `${root}-new`, isDryRun))).toBeUndefined();
      expect(await size(`${root}-new`)).toBe(isDryRun ? 0 : paths.length);
    }
  });
});

test("a write to a full tree is rejected with the limit, through every front end", async () => {
  const full = await startFrontEnds({ treeMemoryLimit: "4000000" });
  onTestFinished(full.close);
  await full.zk.create("/a");
  const data = Buffer.alloc(100_000);
  const fill = async () => {
    for (let count = 0; count < 100; count++) await full.zk.create(`/n${count}`, { data });
  };
  await expect(fill()).rejects.toThrow("treeMemoryLimit");
  const text = "x".repeat(900_000);
  for (const [name, write] of Object.entries(WRITES))
    expect(await write(full, "/a", text, 0), name).toContain("treeMemoryLimit");
  for (const [name, importAll] of Object.entries(IMPORTS))
    expect(await importAll(full, { root: "/b", znodes: [{ path: "", data: text }] }), name).toContain(
      "treeMemoryLimit",
    );
  const entries = Array.from({ length: 5000 }, (_, index) => `ip:10.0.${index >> 8}.${index & 255}:r`);
  expect(await ACL_CHANGES.menagerie!(full, "/a", entries.join())).toContain("treeMemoryLimit");
});

test("tree --json prints branches of any depth", async () => {
  const children = (path: string) =>
    path === "/" ? ["a", "b"] : path.length < 6000 && path.startsWith("/a") ? ["a"] : [];
  const client = {
    [LIST_MANY]: async (paths: readonly string[]) =>
      paths.map((path) => ({ isOk: true, children: children(path) })),
  };
  const context = viewContext({ client, isJson: true });
  const text = jsonLine(await showTree("/", { levels: undefined, stat: false }, context));
  const chain = `${'{"name":"a","children":['.repeat(3000)}${"]}".repeat(3000)}`;
  expect(text === `{"name":"/","children":[${chain},{"name":"b","children":[]}]}`).toBe(true);
});

test("an export or an import that does not fit into a string is rejected with the limit", async () => {
  // A real subtree of that size would take too long.
  const { stringify } = JSON;
  const spy = vi.spyOn(JSON, "stringify").mockImplementation((value, ...rest) => {
    if (value?.znodes !== undefined) throw new RangeError("Invalid string length");
    return stringify(value, ...rest);
  });
  onTestFinished(() => spy.mockRestore());
  expect(await at.menagerie("export", "/zookeeper/quota")).toMatchObject({
    code: 1,
    err: expect.stringContaining("512 MiB"),
  });
  expect(() => decodeExport(Buffer.alloc(constants.MAX_STRING_LENGTH + 1).fill("{}", 0, 2), "f")).toThrow(
    "512 MiB",
  );
});
