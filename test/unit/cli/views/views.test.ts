// The views that `menagerie` and the shell share, on a client that answers from a script.

import { gzipSync } from "node:zlib";
import { describe, expect, test, vi } from "vitest";
import { showChanges } from "../../../../src/cli/views/changes.ts";
import { showChildren } from "../../../../src/cli/views/children.ts";
import { showData, showStat } from "../../../../src/cli/views/data.ts";
import { decodeExport, readExport } from "../../../../src/cli/views/export-input.ts";
import { READS } from "../../../../src/cli/views/reads.ts";
import { showTree } from "../../../../src/cli/views/tree.ts";
import type { WatchableOptions } from "../../../../src/client/call-options.ts";
import type { Client } from "../../../../src/client/client.ts";
import { LIST_MANY } from "../../../../src/protocol/children-scan.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { viewContext } from "../../../support/cli/command-contexts.ts";
import { ABORTED, lose, NEVER_ABORTED } from "../../../support/clients/action-world.ts";
import { keeperError } from "../../../support/clients/replies.ts";
import type { Overrides } from "../../../support/override.ts";

const stat = { czxid: 1, mzxid: 1, pzxid: 1, ctime: 0, mtime: 0, ephemeralOwner: Int64.ZERO };

function viewOn(client: Overrides<Client>, signal = NEVER_ABORTED) {
  const seen = { out: [] as unknown[], emitted: [] as unknown[] };
  const out = (line: unknown) => seen.out.push(line);
  const emit = (value: unknown) => seen.emitted.push(value);
  return { seen, context: viewContext({ client, out, outBytes: out, emit, signal }) };
}

describe("watch", () => {
  function watching(events: object[], signal?: AbortSignal) {
    const close = vi.fn();
    const watch = vi.fn(async () => Object.assign(events, { close }));
    const get = (path: string) => (path === "/a" ? Promise.resolve({ data: Buffer.from("new") }) : lose());
    return { close, watch, ...viewOn({ watch, get, exists: async () => stat }, signal) };
  }

  test("prints each event as text and as JSON, with the data that can be read", async () => {
    const events = [
      { type: "created", path: "/a", zxid: 26 },
      { type: "deleted", path: "/a" },
      { type: "dataChanged", path: "/protected" },
      { type: "gap", path: "/", reason: "reconnected" },
    ];
    const { seen, context, close } = watching([...events, ...events]);
    await showChanges("/", { data: true, count: 4 }, context);
    expect(
      seen.out.map((line) =>
        String(line)
          .replace(/^\d\d:\d\d:\d\d /, "")
          .replace(/ +/g, " "),
      ),
    ).toEqual([
      "created /a new zxid 0x1a",
      "deleted /a",
      "dataChanged /protected",
      "gap / changes may have been missed (reconnected)",
    ]);
    const json = [{ ...events[0], zxid: "0x1a", data: "new" }, ...events.slice(1)];
    expect(seen.emitted).toEqual(json.map((event) => ({ ...event, time: expect.stringMatching(/Z$/) })));
    expect(close).toHaveBeenCalledOnce();
  });

  test("that ends early is an error, unless the user has stopped it", async () => {
    await expect(showChanges("/", {}, watching([]).context)).rejects.toThrow("the session has ended");
    const { context, watch } = watching([], ABORTED);
    await showChanges("/", { recursive: true }, context);
    expect(watch.mock.calls).toEqual([["/", { mode: "persistent-recursive", signal: ABORTED }]]);
  });
});

test.each([
  ["a \t\r\n", false],
  ["a\x1f", true],
])("get takes %j for binary data: %s", async (text, isBinary) => {
  const data = Buffer.from(text);
  const { seen, context } = viewOn({ get: async () => ({ data, stat }) });
  await showData("/a", {}, context);
  expect(seen.out).toEqual([isBinary ? data : text]);
});

test("get and stat pass on their watch and their consistency", async () => {
  const options = { watch() {}, linearizable: true };
  const client = { get: vi.fn(async () => ({ data: null, stat })), exists: vi.fn(async () => stat) };
  for (const show of [showData, showStat]) await show("/a", options, viewOn(client).context);
  expect([...client.get.mock.calls, ...client.exists.mock.calls]).toEqual([
    ["/a", options],
    ["/a", options],
  ]);
});

describe("ls", () => {
  const children = async (path: string) => ({ children: path === "/a" ? ["c", "B"] : [], stat });

  test.each([
    ["/a", ["B\nc"]],
    ["/a/c", []],
  ])("prints one sorted name per line, and no empty line, for %s", async (path, lines) => {
    const { seen, context } = viewOn({ childrenPage: children });
    await showChildren(path, { onePerLine: true }, context);
    expect(seen.out).toEqual(lines);
  });

  test.each([
    [false, ["children /a"]],
    [true, ["children /a", "children /a/B", "children /a/c", "data /a", "data /a/B", "data /a/c"]],
  ])("watches every znode that it lists (recursive: %s)", async (recursive, expected) => {
    const watched: unknown[] = [];
    const names = new Map<unknown, string>();
    const call = (path: string, options?: WatchableOptions) =>
      watched.push(names.get(options?.watch)) && children(path);
    const watcher = (kind: string, path: string) => {
      const callback = () => {};
      names.set(callback, `${kind} ${path}`);
      return callback;
    };
    await showChildren("/a", { recursive, watcher }, viewOn({ children: call, exists: call }).context);
    expect(watched.sort()).toEqual(expected);
  });

  test("tree leaves out the size of a znode that has just been deleted", async () => {
    const listMany = (paths: readonly string[]) =>
      Promise.all(paths.map(async (path) => ({ isOk: true, ...(await children(path)) })));
    const { seen, context } = viewOn({ [LIST_MANY]: listMany, exists: async () => null });
    await showTree("/a", { levels: undefined, stat: true }, context);
    expect(seen.out).toEqual(["/a", "├── B", "└── c", "\n2 znodes below /a"]);
  });
});

test("an export file may be gzipped without a warning, and a damaged or missing one is named", async () => {
  const text = JSON.stringify({ format: "menagerie-znodes/1", root: "/é", znodes: [] });
  const warn = vi.fn();
  expect(decodeExport(gzipSync(text), "f", warn).root).toBe("/é");
  expect(warn).not.toHaveBeenCalled();
  expect(() => decodeExport(gzipSync(text).subarray(0, 20), "f")).toThrow(/^f is a damaged gzip file/);
  await expect(readExport(import.meta.dirname)).rejects.toThrow(`Cannot read ${import.meta.dirname}`);
  await expect(readExport(import.meta.filename)).rejects.toThrow(`${import.meta.filename} is not JSON`);
});

test("watch warns of an unreadable root, and reports null data below it", async () => {
  const { seen, context } = viewOn({
    exists: () => Promise.reject(keeperError("NOAUTH", "/", "exists")),
    watch: async () => Object.assign([{ type: "created", path: "/a" }], { close() {} }),
    get: async () => ({ data: null }),
  });
  const err = vi.fn();
  await showChanges("/", { data: true, count: 1 }, { ...context, err });
  expect(err).toHaveBeenCalledWith(expect.stringContaining("may not read /"));
  expect(seen.emitted).toMatchObject([{ path: "/a", data: null }]);
});

test.each([
  [{ raw: true }, new Uint8Array(0)],
  [{ base64: true }, btoa("null")],
  [{}, "null"],
])("get %j prints null data", async (options, printed) => {
  const { seen, context } = viewOn({ get: async () => ({ data: null, stat }) });
  await showData("/a", options, context);
  expect(seen.out).toEqual([printed]);
});

test("an earlier tree is read only as deep as it is shown", () => {
  expect([undefined, "0", "2"].map((levels) => READS.tree.depth({ levels }))).toEqual([-1, 0, 2]);
});
