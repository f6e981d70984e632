import { expect, test, vi } from "vitest";
import { type FindCriteria, findZnodes } from "../../../src/actions/find.ts";
import { emptyPage, SCAN_CHILDREN } from "../../../src/protocol/children-scan.ts";
import { actionWorld, intercept, NEVER_ABORTED as signal } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";

function entry(name: string, stat: object, bytes = 0, children = 0) {
  return {
    name,
    znodes: 1,
    bytes,
    children,
    stat: { kind: "persistent", czxid: 1, mzxid: 1, pzxid: 1, ctime: 0, mtime: 0, ...stat },
  };
}

async function find(entries: object[], criteria: FindCriteria) {
  const client = idleClient({ get() {}, [SCAN_CHILDREN]: () => ({ ...emptyPage(), entries }) });
  const [onFound, onUndated] = [vi.fn(), vi.fn()];
  await findZnodes(client, "/", { nowMs: 100, ...criteria }, { signal, onFound, onUndated });
  return {
    names: onFound.mock.calls
      .flat(2)
      .map(({ path }) => path.slice(1))
      .join(""),
    undated: onUndated.mock.lastCall?.[0] ?? 0,
  };
}

test.each<[FindCriteria, string]>([
  [{}, "abcd"],
  [{ largerThanBytes: 0 }, "cd"],
  [{ largerThanBytes: 1 }, "d"],
  [{ smallerThanBytes: 0 }, ""],
  [{ smallerThanBytes: 2, largerThanBytes: 0 }, "c"],
  [{ isEmpty: true }, "a"],
  [{ isLeaf: true }, "acd"],
  [{ isEmpty: false, isLeaf: false }, "abcd"],
  [{ newerThanMs: 0 }, ""],
  [{ newerThanMs: 50 }, "d"],
  [{ olderThanMs: 50 }, "abc"],
  [{ olderThanMs: 0 }, "abcd"],
  [{ kinds: ["container", "persistent"] }, "ab"],
  [{ owners: ["0x0100000000000A01"] }, "c"],
  [{ names: ["*", "b"] }, "b"],
  [{ except: new Set(["/b"]) }, "acd"],
])("%j matches %j", async (criteria, names) => {
  const entries = [
    entry("a", {}),
    entry("b", { kind: "container" }, 0, 1),
    entry("c", { kind: "ephemeral", owner: "0x100000000000a01", mtime: 50 }, 1),
    entry("d", { kind: "ephemeral", owner: "0x100000000000a02", mtime: 51, mzxid: 2 }, 2),
  ];
  expect((await find(entries, criteria)).names).toBe(names);
});

test.each([
  [50, 50, "abx", 1],
  [50, 51, "a", 1],
  [51, 51, "", 1],
])(
  "a znode created at %i and written at %i dates the changes of children around it",
  async (ctime, mtime, names, undated) => {
    const entries = [
      entry("a", { pzxid: 2 }),
      entry("b", { pzxid: 4 }),
      entry("c", { pzxid: 6 }),
      entry("x", { czxid: 3, pzxid: 3, mzxid: 5, ctime, mtime }),
    ];
    expect(await find(entries, { olderThanMs: 50 })).toEqual({ names, undated });
  },
);

test.each(["container", "ttl"] as const)(
  "a server without scans cannot be searched for the kind %s",
  async (kind) => {
    const client = idleClient({ get() {}, [SCAN_CHILDREN]() {}, childrenPages: () => [{ children: [] }] });
    await expect(
      findZnodes(client, "/", { kinds: ["persistent", kind] }, { signal, onFound() {} }),
    ).rejects.toThrow("as persistent");
  },
);

const world = actionWorld();

test("a text is matched as UTF-8, and a znode that is hidden before its data is read is reported", async () => {
  const root = await world.plant("/é", "/e", "/hidden");
  const client = intercept(world.zk, "getMany", () => world.protect(`${root}/hidden`, "c"));
  const onFound = vi.fn();
  expect(await findZnodes(client, root, { texts: ["é"] }, { signal, onFound })).toEqual({
    count: 1,
    paths: [`${root}/hidden`],
  });
  expect(onFound.mock.calls.flat(2)).toMatchObject([{ path: `${root}/é` }]);
});

test("the undated znodes of all pages are counted", async () => {
  const page = { ...emptyPage(), entries: [entry("a", { pzxid: 9 })] };
  const client = {
    get() {},
    [SCAN_CHILDREN]: vi
      .fn()
      .mockReturnValueOnce({ ...page, next: [1, 1] })
      .mockReturnValue(page),
  };
  const onUndated = vi.fn();
  await findZnodes(idleClient(client), "/", { olderThanMs: 1 }, { signal, onFound() {}, onUndated });
  expect(onUndated.mock.calls).toEqual([[2]]);
});
