import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { markerOf, REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import { ReadAccess } from "../../../../src/core/feed/read-access.ts";
import { StateWalk } from "../../../../src/core/feed/state-walk.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { text, zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { FEW_PATHS, randomWrite, submit } from "../../../support/core/random-writes.ts";
import { acl, closeSession, create, multi, setAcl, setData } from "../../../support/wire/requests.ts";

function walkOf({ machine }: CoreHarness, path: string, isRecursive = true) {
  const walk = new StateWalk(machine.database, { path, isRecursive }, 0, "start");
  return { walk, read: (bytesMax: number) => walk.read(new ReadAccess(machine, [], path), bytesMax) };
}

test.each([true, false])(
  "a walk yields the state at its start, whatever is written between pages (recursive: %s)",
  (isRecursive) => {
    for (let seed = 1; seed <= 30; seed++) {
      const rng = createPrng(seed);
      const server = new CoreHarness();
      const [reader, writer, owner] = [server.connect(), server.connect(), server.connect()];
      submit(writer, ...FEW_PATHS.map((path) => create(path, { data: path })));
      submit(owner, ...["/a/e", "/a/b/e", "/a/b/f"].map((path) => create(path, { flags: 1 })));
      const paths = isRecursive
        ? ["/a", "/a/b", "/a/b/c", "/a/b/d", "/a/b/e", "/a/b/f", "/a/c", "/a/e"]
        : ["/a"];
      const expected = paths.map((path) => ({ path, ...zk.data(reader, path) }));
      const { read } = walkOf(server, "/a", isRecursive);
      const events: ReturnType<typeof read> = [];
      for (let page = 0; page < 100 && events.at(-1)?.kind !== "ready"; page++) {
        if (page === seed % 4) submit(owner, closeSession);
        submit(writer, randomWrite(rng), randomWrite(rng), randomWrite(rng));
        events.push(...read(1));
      }
      expect(events.map(({ kind }) => kind)).toEqual(["reset", ...paths.map(() => "znode"), "ready"]);
      const found = events.slice(1, -1).sort((a, b) => (a.path < b.path ? -1 : 1));
      expect(
        found.map(({ path, data, stat }) => [path, text(data), stat]),
        `seed ${seed}`,
      ).toEqual(expected.map(({ path, data, stat }) => [path, text(data), stat]));
    }
  },
);

test("a walk leaves out the subtrees that were unreadable at its start or are so now", () => {
  const server = new CoreHarness();
  const client = server.connect();
  const unreadable = [acl(30, "world", "anyone")];
  submit(client, ...[...FEW_PATHS, "/a/d"].map((path) => create(path)), setAcl("/a/d", unreadable));
  const { read } = walkOf(server, "/a");
  submit(client, setAcl("/a/d"), setAcl("/a/b", unreadable));
  expect(
    read(1 << 20)
      .slice(1, -1)
      .map(({ path }) => path),
  ).toEqual(["/a", "/a/c"]);
});

test("a walk copies nothing outside its subtree, or after it has stopped", () => {
  const server = new CoreHarness();
  const { walk } = walkOf(server, "/a");
  submit(server.connect(), create("/ab"));
  walk.stop();
  submit(server.connect(), create("/a"));
  expect(walk.savedBytes).toBe(0);
});

test("a walk omits a znode that was created and changed later, and data that was redacted later", () => {
  const server = new CoreHarness();
  const client = server.connect();
  submit(client, create("/a"), create("/a/b"), create(REDACTIONS_PATH, { data: null }));
  const { read } = walkOf(server, "/a");
  submit(
    client,
    create("/a/new"),
    multi(setData("/a/new"), setData("/a/b")),
    create(markerOf("/a/b"), { data: null }),
  );
  expect(
    read(1 << 20)
      .slice(1, -1)
      .map(({ path, data }) => [path, text(data)]),
  ).toEqual([
    ["/a", "x"],
    ["/a/b", null],
  ]);
});

test("a walk keeps the ephemerals of a session whose end does not list them", () => {
  const server = new CoreHarness();
  submit(server.connect(), create("/e", { flags: 1 }));
  const { read } = walkOf(server, "/e");
  const header = {
    ...server.txns().at(-1)!.header,
    zxid: (server.lastZxid + 1) as Zxid,
    type: OpCode.closeSession,
  };
  server.machine.database.applyTxn(
    { header, body: { type: header.type, paths2Delete: null }, digest: undefined },
    NO_CHANGE_SINK,
  );
  expect(read(1 << 20).map(({ kind }) => kind)).toEqual(["reset", "znode", "ready"]);
});

test("a walk fails if there is no memory for a long list of children", () => {
  const server = new CoreHarness();
  submit(server.connect(), multi(...Array(10_000).fill(create("/n", { flags: 2 }))));
  const claim = {
    grow() {
      throw new Error("no memory");
    },
    release() {},
  };
  const walk = new StateWalk(server.machine.database, { path: "/", isRecursive: true }, 0, "start", claim);
  expect(() => walk.read(new ReadAccess(server.machine, [], "/"), 1)).toThrow("no memory");
});
