import { describe, expect, test, vi } from "vitest";
import type { ExportedZnode } from "../../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../../src/actions/import/client-target.ts";
import { countersFor } from "../../../../src/actions/import/import-counters.ts";
import { applyImport, decide, planImport } from "../../../../src/actions/import/import-plan.ts";
import { quotaExcess } from "../../../../src/actions/import/import-quotas.ts";
import { type ImportSubtreeOptions, importSubtree } from "../../../../src/actions/import/import-subtree.ts";
import type { ImportTarget, ImportWrite } from "../../../../src/actions/import/import-target.ts";
import { tryWrites } from "../../../../src/actions/import/import-trial.ts";
import { createQuota } from "../../../../src/actions/quota.ts";
import { advanceCounter, raiseCounter } from "../../../../src/actions/sequence-counter.ts";
import type { Client } from "../../../../src/client/index.ts";
import {
  ABORTED,
  actionWorld,
  collect,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
  withoutInspections,
} from "../../../support/clients/action-world.ts";
import { override } from "../../../support/override.ts";

const world = actionWorld();
const signal = NEVER_ABORTED;
const znodesOf = (...paths: string[]) => paths.map((path) => ({ path, data: "new" }));
const many = (count: number, data = "") =>
  Array.from({ length: count }, (_, at) => ({ path: `/n${at}`, data }));

async function run(
  client: Client,
  root: string,
  znodes: ExportedZnode[],
  options: Partial<ImportSubtreeOptions> = {},
) {
  const warnings: string[] = [];
  const all = {
    root,
    existing: "keep",
    dryRun: false,
    signal,
    onWarning: (text: string) => warnings.push(text),
    ...options,
  } as const;
  return { ...(await importSubtree(client, { root: "/", znodes }, all)), warnings };
}

/** An empty server that accepts everything, and records the size of each call. */
function emptyTarget() {
  const sizes = { inspect: [] as number[], trial: [] as number[], write: [] as number[] };
  const recorded =
    <T>(call: keyof typeof sizes, result: (znodes: readonly ExportedZnode[]) => T) =>
    async (znodes: readonly ExportedZnode[]) => {
      sizes[call].push(znodes.length);
      return result(znodes);
    };
  const target: ImportTarget = {
    inspect: recorded("inspect", (znodes) => znodes.map(() => "missing" as const)),
    surroundings: async () => ({ rules: [], hasChroot: false }),
    trial: recorded("trial", () => null),
    write: recorded("write", () => []),
  };
  return { target, sizes };
}

test("an import counts each outcome, creates missing ancestors, and reports its progress", async () => {
  const root = await world.plant("/other", "/same");
  const znodes = [...znodesOf("/other", "/added"), { path: "/same", data: "/same" }];
  expect(await run(world.zk, root, znodes)).toEqual({
    created: 1,
    updated: 0,
    unchanged: 1,
    kept: 1,
    warnings: [],
  });
  const onProgress = vi.fn();
  await run(world.zk, `${root}/x/y`, znodesOf(""), { onProgress });
  expect(onProgress.mock.calls.join(" ")).toBe("0,2 1,2 2,2");
  expect((await world.zk.get(`${root}/x`)).data).toBeNull();
});

test("an import of one znode is one txn besides its trial", async () => {
  const root = await world.plant();
  const multis = vi.fn();
  await run(intercept(world.zk, "multi", multis), root, znodesOf("/a"));
  expect(multis).toHaveBeenCalledOnce();
});

test.each([false, true])(
  "each warning is given once, and names three paths (dry run: %s)",
  async (dryRun) => {
    const warningsFor = async (...names: string[]) => {
      const root = await world.plant(...names);
      const znodes = names.map((path) => ({ path, data: path, acl: ["world:anyone:r"] }));
      return (await run(world.zk, root, znodes, { dryRun })).warnings.map((text) =>
        text.replaceAll(root, ""),
      );
    };
    expect(await warningsFor("/a", "/b", "/c")).toEqual([expect.stringMatching(/for \/a, \/b, \/c$/)]);
    expect(await warningsFor("/a", "/b", "/c", "/d")).toEqual([
      expect.stringMatching(/for \/a, \/b, \/c and 1 more$/),
    ]);
  },
);

test("a failed write is reported after the others of its level", async () => {
  const root = await world.plant();
  const client = intercept(withoutInspections(world.zk), "create", (path) => path.endsWith("/a") && lose());
  await expect(run(client, root, znodesOf("/a", "/b"))).rejects.toMatchObject({
    message: `At least 1 of 2 znodes of ${root} were written.`,
    cause: LOST,
  });
});

test("a failure that is no rejection is never taken for a result", async () => {
  for (const read of ["get", "getAcl"] as const)
    await expect(clientTarget(intercept(world.zk, read, lose)).inspect(znodesOf("/"))).rejects.toBe(LOST);
  await expect(clientTarget(intercept(world.zk, "multi", lose)).trial(znodesOf("/a"))).rejects.toBe(LOST);
  const raising = raiseCounter(
    intercept(world.zk, "multi", lose),
    { path: "/", counter: 9999 },
    { creates: 0 },
  );
  await expect(raising).rejects.toBe(LOST);
});

test("a masked password hash is never written", async () => {
  const masked = { path: "/masked", data: null, acl: ["digest:ann:x:r"] };
  await expect(clientTarget(world.zk).write([masked])).rejects.toThrow("would lock that user out");
  expect(() => decide(masked, "missing", "keep")).toThrow(expect.objectContaining({ code: "INVALIDACL" }));
  expect(() => decide(masked, "unreadable", "keep")).toThrow(expect.objectContaining({ code: "NOAUTH" }));
});

test("data may be overwritten under an ACL that only has more writers", () => {
  const found = { version: 3, hasSameData: false, acl: ["world:anyone:rw"], dataLength: 0 };
  const znode = { path: "/a", data: "new", acl: ["world:anyone:r"] };
  expect(decide(znode, found, "overwrite")).toEqual({ outcome: "updated", write: { ...znode, version: 3 } });
});

test("a large import goes in batches", async () => {
  const { target, sizes } = emptyTarget();
  const plan = await planImport(
    target,
    { root: "/", znodes: many(201) },
    { root: "/", existing: "keep", signal },
  );
  const importing = applyImport(target, plan, signal)[Symbol.asyncIterator]();
  expect([await importing.next(), await importing.next()]).toMatchObject([{ value: 200 }, { value: 201 }]);
  // This target stores nothing, which the final check notices.
  await expect(importing.next()).rejects.toThrow("has deleted /n0, /n1, /n10 and 198 more");
  expect(sizes).toEqual({ inspect: [200, 1, 200, 1, 200, 1], trial: [168, 33], write: [200, 1] });
});

test("an import checks its target path, and every step stops when it is interrupted", async () => {
  const { target, sizes } = emptyTarget();
  const plan = (root: string) =>
    planImport(target, { root: "/", znodes: many(1) }, { root, existing: "keep", signal: ABORTED });
  await expect(plan("relative")).rejects.toThrow('"relative" is not a valid target');
  const planned = (part: object) =>
    collect(
      applyImport(
        target,
        {
          counts: { created: 0, updated: 0, unchanged: 0, kept: 0 },
          warnings: [],
          writes: [],
          raises: [],
          ...part,
        },
        ABORTED,
      ),
    );
  const steps = [
    () => plan("/"),
    () => tryWrites(target, many(1), ABORTED),
    () => quotaExcess(target, [{ path: "/a", count: 1, bytes: 0 }], ABORTED),
    () => planned({ writes: many(1) }),
    () => planned({ raises: many(1) }),
  ];
  for (const step of steps) await expect(step()).rejects.toBe(ABORTED.reason);
  expect(sizes).toEqual({ inspect: [], trial: [], write: [] });
});

describe("the trial", () => {
  test("of large znodes has fewer of them", async () => {
    const { target, sizes } = emptyTarget();
    await tryWrites(
      target,
      [...many(3, "x".repeat(50_000)), { path: "/huge", data: "x".repeat(200_000) }],
      signal,
    );
    expect(sizes.trial).toEqual([2, 1, 1]);
  });

  test("names a znode that cannot be checked even alone", async () => {
    const target = { ...emptyTarget().target, trial: lose };
    await expect(tryWrites(target, many(9), signal)).rejects.toThrow(
      /^\/n0 could not be checked.*connection was lost/,
    );
  });

  test("of a deep znode names its real path, and never holds more than 33 of a chain", async () => {
    const chain = Array.from({ length: 200 }, (_, at) => ({
      path: "/z".repeat(at + 1),
      data: at === 199 ? "bad" : "",
    }));
    const trial = async (writes: readonly ImportWrite[]) => {
      expect(writes.length).toBeLessThanOrEqual(200);
      expect(Math.max(...writes.map(({ path }) => path.split("/").length - 1))).toBeLessThanOrEqual(33);
      const index = writes.findIndex(({ data }) => data === "bad");
      return index < 0 ? null : { index, code: "NODEEXISTS" };
    };
    await expect(tryWrites({ ...emptyTarget().target, trial }, chain, signal)).rejects.toMatchObject({
      code: "NODEEXISTS",
      message: `another client has just created ${chain.at(-1)!.path}. Import again`,
    });
  });
});

test.each([
  ["countHardLimit=0", "count=0", [1], "grow from 0 to 1 znodes"],
  ["byteHardLimit=10", "bytes=8", [3, -5], "grow from 8 to 11 bytes"],
  ["byteHardLimit=10", "bytes=20", [0, -1], undefined],
  ["byteHardLimit=10", "unknown", [99], undefined],
])("the quota %s at %s, with the growths %j, says %s", async (limits, stats, sizes, problem) => {
  const inspect = async (znodes: readonly ExportedZnode[]) =>
    znodes.map(({ path }) =>
      path.includes("/q/n") ? "missing" : { quotaText: path.endsWith("limits") ? limits : stats },
    );
  const growths = sizes.map((bytes, at) => ({ path: `/q/n${at}`, count: 1, bytes }));
  const excess = await quotaExcess(override(emptyTarget().target, { inspect }), growths, signal);
  expect(excess).toEqual(problem && expect.stringContaining(problem));
});

test("an import that would exceed a hard quota is rejected", async () => {
  const root = await world.plant();
  await createQuota(world.zk, root, { count: -1, bytes: -1, countHardLimit: 2, byteHardLimit: -1 });
  await expect(run(world.zk, root, many(2))).rejects.toMatchObject({
    code: "QUOTAEXCEEDED",
    message: `${root} would grow from 1 to 3 znodes, and its hard quota is 2. Raise or delete the quota, or make room`,
  });
});

describe("a sequence counter", () => {
  const nextBelow = async (root: string) =>
    Number((await world.ann.create(`${root}/`, { mode: "persistent-sequential" })).path.slice(-10));

  test("follows the highest number below a billion", () => {
    expect(countersFor(["/a/0999999999", "/a/0000000001", "/b/1000000000"])).toEqual({
      raises: [{ path: "/a", counter: 1_000_000_000 }],
      tooHigh: ["/b"],
    });
  });

  test("that is high enough is left alone", async () => {
    const path = await world.plant("/a");
    expect(await raiseCounter(intercept(world.zk, "multi", lose), { path, counter: 1 }, { creates: 0 })).toBe(
      true,
    );
  });

  test.each([
    [9, true, 0],
    [8, false, 8],
  ])("is raised by single creates within an allowance of %i: %s", async (creates, isRaised, left) => {
    const path = await world.plant();
    const allowance = { creates };
    await world.protect(path, "cdr");
    expect([await raiseCounter(world.zk, { path, counter: 10 }, allowance), allowance.creates]).toEqual([
      isRaised,
      left,
    ]);
    expect(await nextBelow(path)).toBe(isRaised ? 10 : 1);
  });

  test("is not advanced after an interruption", async () => {
    const path = await world.plant();
    await world.protect(path, "cdr");
    await expect(advanceCounter(world.zk, { path, counter: 10 }, 10, ABORTED)).rejects.toBe(ABORTED.reason);
    await expect(clientTarget(world.zk).write([{ path, counter: 10 }], ABORTED)).rejects.toBe(ABORTED.reason);
  });
});

test("an import stays atomic without the checks that would make its request too large", async () => {
  const root = await world.plant("/same");
  const client = intercept(
    world.zk,
    "multi",
    (all) => all.some(({ path }) => path.endsWith("/same")) && lose(),
  );
  const onPlanned = vi.fn();
  await run(client, root, [...znodesOf("/a", "/b"), { path: "/same", data: "/same" }], {
    existing: "overwrite",
    prefersAtomic: true,
    onPlanned,
  });
  expect(onPlanned.mock.calls).toMatchObject([[{ isAtomic: true, checks: [] }]]);
});

test("one znode and its counter are marked as one operation", async () => {
  let markers = 0;
  const client = intercept(
    world.zk,
    "multi",
    (all) => all.every(({ type }) => type === "check") && markers++,
  );
  await run(client, await world.plant(), [{ path: "/a", data: "", counter: 9 }]);
  expect(markers).toBeGreaterThanOrEqual(2);
});

test.each([
  ["keep", 0],
  ["overwrite", 1],
] as const)(
  "with %s, a file that replaces a pruned folder is written %i times",
  async (existing, version) => {
    const root = await world.plant("/a", "/a/old");
    await run(world.zk, root, [{ path: "/a", data: "/a" }], {
      existing,
      prunes: true,
      files: new Set([`${root}/a`]),
    });
    expect(await world.zk.exists(`${root}/a`)).toMatchObject({ version, numChildren: 0 });
  },
);

test("a masked ACL does not prevent an overwrite, which keeps the stored one", async () => {
  const root = await world.plant();
  await world.protect(root, "rw");
  expect(
    await run(world.zk, root, [{ path: "", data: "new", acl: ["digest:ann:x:cdrwa", "world:anyone:rw"] }], {
      existing: "overwrite",
    }),
  ).toMatchObject({ updated: 1, warnings: [] });
});

describe.each([true, false])("an import (atomic: %s)", (prefersAtomic) => {
  test("neither counts nor offers to undo a deletion that it has skipped", async () => {
    const [root, onApplied] = [await world.plant("/a", "/old"), vi.fn()];
    const onPlanned = async () => void (await world.zk.delete(`${root}/old`));
    expect(
      await run(world.zk, root, znodesOf("/a"), { prefersAtomic, prunes: true, onPlanned, onApplied }),
    ).toMatchObject({ kept: 1, deleted: 0, warnings: [expect.stringContaining("skipped 1 znode")] });
    expect(onApplied).not.toHaveBeenCalled();
  });

  test("writes nothing after an interruption during its prompt", async () => {
    const [root, stop] = [await world.plant(), new AbortController()];
    await expect(
      run(world.zk, root, many(2), {
        prefersAtomic,
        signal: stop.signal,
        onPlanned: async () => stop.abort(),
      }),
    ).rejects.toThrow();
    expect(await world.size(root)).toBe(1);
  });
});

test("an import may use the caller's identities on a server that does not tell them", async () => {
  expect(
    await run(intercept(world.ann, "whoAmI", lose), await world.plant(), many(1), {
      acl: ["auth::cdrwa"],
    }),
  ).toMatchObject({ created: 1 });
});

test("a write counts only towards the deepest quota", async () => {
  const inspect = async (znodes: readonly ExportedZnode[]) =>
    znodes.map(({ path }) => ({ quotaText: `count=1;countHardLimit=${path.includes("/a/b") ? 2 : 1}` }));
  expect(
    await quotaExcess(
      override(emptyTarget().target, { inspect }),
      [{ path: "/a/b", count: 1, bytes: 0 }],
      signal,
    ),
  ).toBeUndefined();
});

test("a restore names the jobs that return before it writes them, and a copy to a new path does not", async () => {
  const root = await world.plant("/entry-0000000001");
  const znodes = ["", "/entry-0000000000", "/entry-0000000001"].map((path) => ({ path, data: null }));
  const warningsBeforeWriting = async (destination: string): Promise<string[]> => {
    const warnings: string[] = [];
    let early: string[] = [];
    await run(world.zk, destination, znodes, {
      onWarning: (text) => void warnings.push(text),
      onPlanned: async () => void (early = [...warnings]),
    });
    return early;
  };
  expect(await warningsBeforeWriting(root)).toEqual([
    `This creates 1 sequential znode: ${root}/entry-0000000000. Any job among them that has been finished since will run again`,
  ]);
  expect(await warningsBeforeWriting(`${root}/copy`)).toEqual([]);
});

test.each([true, false])(
  "an import that loses a race says to run it again (atomic: %s)",
  async (prefersAtomic) => {
    const root = await world.plant();
    const onPlanned = async () => void (await world.zk.create(`${root}/a`));
    await expect(
      run(world.zk, root, znodesOf("/a", "/a/b"), { prefersAtomic, onPlanned }),
    ).rejects.toMatchObject({
      code: "NODEEXISTS",
      message: expect.stringContaining(`changed ${root}/a. Run the command again`),
    });
  },
);

test.each(["reject", "keep"] as const)(
  "a job that the queue has deleted does not return (%s)",
  async (existing) => {
    const root = await world.plant("/entry-0000000000", "/entry-0000000001");
    await world.zk.delete(`${root}/entry-0000000000`);
    const znodes = ["", "/entry-0000000000", "/entry-0000000001"].map((path) => ({ path, data: path }));
    await expect(run(world.zk, root, znodes, { existing })).rejects.toThrow(
      /entry-0000000000.*would run again/,
    );
    await run(world.zk, root, znodes, { existing, dryRun: true });
    expect(await world.size(root)).toBe(2);
    await run(world.zk, root, znodes, { existing: "overwrite" });
    expect(await world.size(root)).toBe(3);
  },
);

test("an import fails if the counter of a znode without children stays too low", async () => {
  const root = await world.plant();
  const znodes = [{ path: "", data: null, acl: ["world:anyone:r"], counter: 7 }];
  await expect(run(world.zk, `${root}/ids`, znodes)).rejects.toMatchObject({
    cause: { message: expect.stringMatching(/counter of \S+ids could not be raised.*keep the znodes/) },
  });
});
