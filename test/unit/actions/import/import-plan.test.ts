import { expect, test, vi } from "vitest";
import type { ExportedZnode } from "../../../../src/actions/export/export-format.ts";
import { countersFor } from "../../../../src/actions/import/import-counters.ts";
import { applyImport, type ImportOptions, planImport } from "../../../../src/actions/import/import-plan.ts";
import type { Existing, ImportTarget } from "../../../../src/actions/import/import-target.ts";
import { collect, NEVER_ABORTED as signal } from "../../../support/clients/action-world.ts";

const ANN = ["sasl:ann:cdrwa"];
const stored = (fields: object = {}): Existing => ({
  version: 3,
  hasSameData: false,
  acl: ["world:anyone:cdrwa"],
  dataLength: 0,
  ...fields,
});

function targetWith(tree: Record<string, Existing>) {
  return {
    inspect: vi.fn<ImportTarget["inspect"]>(async (znodes) =>
      znodes.map(({ path }) => tree[path] ?? "missing"),
    ),
    surroundings: async () => ({ rules: [], hasChroot: false }),
    trial: async () => null,
    write: vi.fn<ImportTarget["write"]>(async () => []),
  };
}

const plan = (target: ImportTarget, znodes: ExportedZnode[], options: Partial<ImportOptions> = {}) =>
  planImport(target, { root: "/", znodes }, { root: "/r", existing: "overwrite", signal, ...options });

test("missing ancestors are created from the top", async () => {
  const { writes } = await plan(targetWith({ "/a": stored() }), [{ path: "" }], { root: "/a/b/c/d" });
  expect(writes.map(({ path }) => path)).toEqual(["/a/b", "/a/b/c", "/a/b/c/d"]);
});

test("a target of over 1,000 levels is rejected before any request", async () => {
  const target = targetWith({});
  await expect(plan(target, [{ path: "" }], { root: "/a".repeat(1001) })).rejects.toThrow("1000 levels");
  expect(target.inspect).not.toHaveBeenCalled();
  expect((await plan(target, [{ path: "" }], { root: "/a".repeat(1000) })).writes).toHaveLength(1000);
});

test("a private ACL forbids writing to a public znode", async () => {
  await expect(plan(targetWith({ "/r": stored() }), [{ path: "", data: "x" }], { acl: ANN })).rejects.toThrow(
    "allows more than the specified ACL",
  );
});

test.each(["keep", "overwrite"] as const)(
  "an equal ephemeral is neither checked nor given a counter (%s)",
  async (existing) => {
    const target = targetWith({
      "/r": stored({ hasSameData: true }),
      "/r/a": stored({ hasSameData: true, isEphemeral: true }),
    });
    expect(
      await plan(target, [{ path: "" }, { path: "/a", counter: 9 }], { existing, requiresAll: true }),
    ).toMatchObject({
      writes: [],
      raises: [],
      expected: ["/r"],
      unchanged: [{ path: "/r", version: 3 }],
      warnings: [expect.stringContaining("their sessions: /r/a.")],
    });
  },
);

test.each([..."cdrwa"])(
  "a parent that also grants %s to everybody exposes new children, unless that only adds or writes",
  async (letter) => {
    const target = targetWith({
      "/r": stored({ hasSameData: true, acl: [...ANN, `world:anyone:${letter}`] }),
    });
    const confirmWidening = vi.fn();
    await plan(
      target,
      [
        { path: "", acl: ANN },
        { path: "/a", acl: ANN },
      ],
      { confirmWidening },
    );
    expect(confirmWidening).toHaveBeenCalledTimes("cw".includes(letter) ? 0 : 1);
  },
);

test("an open znode below an unreadable parent needs an explicit ACL", async () => {
  const below = (root: string, acl?: string[]) =>
    plan(targetWith({ "/p": "unreadable" }), [{ path: "" }], { root, acl, defaultAcl: "inherited" });
  await expect(below("/p/r")).rejects.toThrow("/p/r would be open to more clients than the ancestor /p");
  expect((await below("/p/r", ["world:anyone:cdrwa"])).counts.created).toBe(1);
  await expect(below("/p/q/r", ANN), "a missing ancestor is open").rejects.toThrow("/p/q would be open");
});

test("a pruning import names all new znodes that are more open than any deleted one", async () => {
  const prunedAcls = async () =>
    new Map([
      ["/r/open", ["world:anyone:cdrwa"]],
      ["/r/x", ["world:anyone:r"]],
    ]);
  const znodes = [{ path: "/a" }, { path: "/b" }, { path: "/closed", acl: ["world:anyone:r"] }];
  await expect(plan(targetWith({ "/r": stored() }), znodes, { prunedAcls })).rejects.toThrow(
    /^\/r\/a, \/r\/b would be open to more clients than the deleted \/r\/x$/,
  );
});

test.each([
  ["/r", true],
  ["/", false],
])("in another ensemble, a read= rule for %s stands for that of the source: %s", async (top, isEqual) => {
  const rule = { name: "rule 0", terms: "rule 0", restrictsReads: true, restrictsWrites: true };
  const target = {
    ...targetWith({}),
    surroundings: async () => ({ rules: [{ ...rule, top }], hasChroot: false }),
  };
  const confirmWidening = vi.fn();
  const origin = { route: "copy to another ensemble", rules: [{ ...rule, top: "/s" }] } as const;
  const options = { root: "/r", existing: "keep", origin, confirmWidening, signal } as const;
  await planImport(target, { root: "/s", znodes: [{ path: "" }] }, options);
  expect(confirmWidening).toHaveBeenCalledTimes(isEqual ? 0 : 1);
});

test("a znode inherits the ACL that its parent keeps, and not the one in the file", async () => {
  const { writes } = await plan(
    targetWith({ "/r": stored({ acl: ANN }) }),
    [{ path: "", acl: ["world:anyone:r"] }, { path: "/a" }],
    { defaultAcl: "inherited", confirmWidening() {} },
  );
  expect(writes[1]).toEqual({ path: "/r/a", acl: ANN });
});

test.each<[ExportedZnode[], number]>([
  [[{ path: "/q/a", data: "é€" }], 15],
  [[{ path: "/q/a", dataBase64: "AAAA\r\n/w==\r\n" }], 14],
  [
    [
      { path: "/q/a", data: "x" },
      { path: "/qq", data: "outside" },
    ],
    11,
  ],
  [
    [
      { path: "/q/a", data: "xxx" },
      { path: "/q/old", data: "" },
      { path: "/q/z", data: "x" },
    ],
    13,
  ],
  [
    [
      { path: "/q/a", data: "x" },
      { path: "/q/a/later", data: "xxx" },
      { path: "/q/old", data: "" },
    ],
    11,
  ],
])("%j needs a quota of exactly %i bytes", async (znodes, peak) => {
  const within = (limit: number) =>
    plan(
      targetWith({
        "/q": stored(),
        "/q/old": stored({ dataLength: 10 }),
        "/zookeeper/quota/q": stored(),
        "/zookeeper/quota/q/zookeeper_limits": stored({ quotaText: `byteHardLimit=${limit}` }),
        "/zookeeper/quota/q/zookeeper_stats": stored({ quotaText: "count=2,bytes=10" }),
      }),
      znodes,
      { root: "/" },
    );
  await within(peak);
  await expect(within(peak - 1)).rejects.toThrow(`from 10 to ${peak} bytes`);
});

test.each(["data", "dataBase64"])("large %s is sent in batches that fit into an HTTP call", async (field) => {
  const target = targetWith({ "/r": stored() });
  const planned = await plan(
    target,
    ["/a", "/b", "/c"].map((path) => ({ path, [field]: "A".repeat(200_000) })),
  );
  expect(target.inspect.mock.calls[0]![0].length).toBe(2);
  expect(await collect(applyImport(target, { ...planned, expected: [] }, signal))).toEqual([2, 3]);
});

test("the raise of a counter can be interrupted", async () => {
  const target = targetWith({ "/r": stored({ hasSameData: true }) });
  await collect(applyImport(target, await plan(target, [{ path: "", counter: 9 }]), signal));
  expect(target.write.mock.calls).toEqual([[[{ path: "/r", counter: 9 }], signal]]);
});

test.each([
  [0, 7],
  [6, 7],
  [7, 7],
  [8, 8],
])("a recorded counter of %i becomes %i for the children 5 and 6", (recorded, counter) => {
  expect(countersFor(["/a/0000000005", "/a/0000000006"], new Map([["/a", recorded]])).raises).toEqual([
    { path: "/a", counter },
  ]);
});

test("the final check rejects an ephemeral even if it has the right data", async () => {
  const planned = await plan(targetWith({}), [{ path: "" }]);
  const later = targetWith({ "/r": stored({ hasSameData: true, isEphemeral: true }) });
  await expect(collect(applyImport(later, planned, signal))).rejects.toThrow(
    "created the ephemeral znode /r",
  );
});

test("a file with an auth entry can overwrite what its earlier import has created", async () => {
  expect(
    await plan(targetWith({ "/r": stored({ acl: ANN }) }), [{ path: "", data: "x", acl: ["auth::cdrwa"] }]),
  ).toMatchObject({ counts: { updated: 1 }, warnings: [] });
});
