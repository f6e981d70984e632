import { expect, test, vi } from "vitest";
import { previewable, Source, type Znode } from "../../../src/applications/source.ts";
import { emptyPage, SCAN_CHILDREN } from "../../../src/protocol/children-scan.ts";
import { actionWorld, collect } from "../../support/clients/action-world.ts";
import { idleClient } from "../../support/clients/idle-client.ts";

const ROOT: Znode = {
  path: "/",
  name: "",
  kind: "persistent",
  bytes: 0,
  children: 1,
  czxid: 0,
  mzxid: 0,
  ctime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
};

const world = actionWorld();

test("empty pages are skipped, and the unnamed denials of all pages add up", async () => {
  const page = (path: string) => ({ ...emptyPage(), denied: { count: 30, paths: [path] } });
  const scan = vi
    .fn()
    .mockResolvedValueOnce({ ...emptyPage(), next: [0, 0] })
    .mockResolvedValueOnce({ ...page("/a"), next: [1, 1] })
    .mockResolvedValueOnce(page("/b"));
  const source = Source.of(idleClient({ [SCAN_CHILDREN]: scan }));
  expect(await collect(source.places(ROOT))).toMatchObject([
    { denied: ["a"], isFirst: true, isLast: false },
    { denied: ["b"], isFirst: false, isLast: true },
  ]);
  expect(source.coverage.denied).toEqual({ count: 60, paths: ["/a", "/b"] });
});

test.each([true, false])("parts are found on other pages (from the first: %s)", async (isFirst) => {
  const source = Source.of(world.zk);
  const znode = (await source.znode(await world.plant("/a", "/b")))!;
  const parts = await source.parts({ znode, children: [], denied: [], isFirst, isLast: !isFirst }, [
    "a",
    "missing",
  ]);
  expect([...parts.keys()]).toEqual(["a"]);
});

test.each([
  [500_000, undefined, ["a", "b"]],
  [500_001, undefined, undefined],
  [500_001, 1, ["a"]],
])("of %i children, the oldest %s are listed as %j", async (children, oldest, names) => {
  const source = Source.of(idleClient({ childrenPages: () => [{ children: ["a"] }, { children: ["b"] }] }));
  expect([await source.names({ ...ROOT, children }, oldest), source.hasGaps]).toEqual([
    names,
    names === undefined,
  ]);
});

test.each([
  ["/null", [], new Uint8Array(0)],
  ["/missing", [], undefined],
  ["/denied", undefined, undefined],
])("the znode %s has the names %j, and is a gap only if it is denied", async (name, names, data) => {
  const root = await world.plant("/denied");
  await world.zk.create(`${root}/null`, { data: null });
  await world.protect(`${root}/denied`, "c");
  const znode = { ...ROOT, path: root + name };
  const [lister, reader] = [Source.of(world.zk), Source.of(world.zk)];
  expect([await lister.names(znode), await reader.dataOf(znode)]).toEqual([names, data]);
  for (const { hasGaps } of [lister, reader]) expect(hasGaps).toBe(name === "/denied");
});

test("values that are too large for a preview take none of the table's room", () => {
  const znodes = [1e6, ...Array(130).fill(65_536)].map((bytes) => ({ bytes }) as Znode);
  expect(previewable(znodes)).toEqual(znodes.slice(1, 129));
});
