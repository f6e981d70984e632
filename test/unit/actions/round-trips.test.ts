// On a long link, the round trips in series decide how long an action takes. They are counted here in virtual time.
import { afterEach, describe, expect, test, vi } from "vitest";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { readInSteps, readSubtree } from "../../../src/actions/export/export.ts";
import type { ExportedZnode } from "../../../src/actions/export/export-format.ts";
import { findZnodes } from "../../../src/actions/find.ts";
import { ChangeWatch } from "../../../src/actions/follow/change-watch.ts";
import { SubtreeMirror } from "../../../src/actions/follow/subtree-mirror.ts";
import { type ImportSubtreeOptions, importSubtree } from "../../../src/actions/import/import-subtree.ts";
import { moveSubtree } from "../../../src/actions/move.ts";
import { createQuota } from "../../../src/actions/quota.ts";
import { planAclChange, writeAcls } from "../../../src/actions/set-acl.ts";
import { walk } from "../../../src/actions/walk/walk.ts";
import { checkConfigurations } from "../../../src/applications/configurations.ts";
import { nextTurn } from "../../../src/base/pacing.ts";
import { pauseTimer, performance } from "../../../src/base/real-time.ts";
import { NOT_OFFERED, ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { CallDispatcher } from "../../../src/client/call-dispatcher.ts";
import { type Client, ConnectionError, op, parseAcl, READ_ACL } from "../../../src/client/index.ts";
import { DELETE_UNCHANGED, SCAN_CHILDREN } from "../../../src/protocol/children-scan.ts";
import { counterOf } from "../../../src/protocol/counter-marker.ts";
import { INSPECTIONS } from "../../../src/protocol/inspection.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { NO_QUOTA } from "../../../src/protocol/quota-text.ts";
import { collect, LOST, NEVER_ABORTED as signal } from "../../support/clients/action-world.ts";
import { TappedServer } from "../../support/recipes/contract/tapped-server.ts";

const ROUND_TRIP_MS = 100;
const MEGABYTE = "x".repeat(1_000_000);

const childrenOf = (parents: string[], length: number) =>
  parents.flatMap((parent) => Array.from({ length }, (_, at) => `${parent}/n${at}`));
const [FIRST, SECOND] = [childrenOf([""], 20), childrenOf(childrenOf([""], 20), 10)];
/** 2,221 znodes on four levels. */
const TREE = ["", ...FIRST, ...SECOND, ...childrenOf(SECOND, 10)];
const flat = (length: number) => ["", ...childrenOf([""], length)];
const znodesOf = (paths: string[], fields: object = {}) =>
  paths.map((path) => ({ path, data: "a", ...fields }));

afterEach(() => void vi.restoreAllMocks());

/** A distant server with these znodes below /t. */
async function distant(paths: string[], data = "a") {
  const server = new TappedServer(ROUND_TRIP_MS / 2, { enforcesQuota: true });
  const actor = server.connect("operator");
  const { zk } = actor;
  const pauses: number[] = [];
  vi.spyOn(performance, "now").mockImplementation(() => actor.nowMs);
  vi.spyOn(pauseTimer, "start").mockImplementation((resume, ms) => {
    pauses.push(ms);
    server.clock.after(ms, resume);
  });
  async function run<T>(work: Promise<T>): Promise<T> {
    let hasSettled = false;
    void Promise.allSettled([work]).then(() => (hasSettled = true));
    while (!hasSettled) {
      await server.clock.advance(ROUND_TRIP_MS / 2);
      // Walks yield to the real event loop, which must take no virtual time.
      for (let turn = 0; turn < 4; turn++) await nextTurn();
    }
    return work;
  }
  const creates = paths.map((path) => op.create(`/t${path}`, { data }));
  await run(Promise.all([...zk.batches(creates)].map((batch) => zk.multi(batch))));
  // The first bulk call of a connection also asks what the server offers.
  await run(zk.childrenPage("/t"));
  return { actor, zk, run, pauses, size: async (path: string) => 1 + (await run(zk.countDescendants(path))) };
}

/** Like Apache, it has neither scans nor bulk operations. */
function withoutExtensions(zk: Client): void {
  vi.spyOn(ServerOffer.prototype, "submit").mockResolvedValue(NOT_OFFERED);
  vi.spyOn(zk, SCAN_CHILDREN).mockResolvedValue(undefined);
}

const exportAll = (zk: Client) => readSubtree(zk, "/t", () => {}, signal);

function importTo(zk: Client, root: string, znodes: ExportedZnode[], more?: Partial<ImportSubtreeOptions>) {
  const options = { root, existing: "keep", dryRun: false, signal, onWarning: expect.fail } as const;
  return importSubtree(zk, { root, znodes }, { ...options, ...more });
}

async function mirror(zk: Client): Promise<number> {
  const watch = new ChangeWatch(zk, "/t", "persistent-recursive");
  await watch.start();
  const copy = new SubtreeMirror(zk, "/t", watch);
  await copy.refresh();
  return copy.znodes.size;
}

async function deleteFound(zk: Client, znodesPerSecond = 5000): Promise<number> {
  const plan = await planDeletion(zk, "/t", { kinds: ["persistent", "ephemeral"] }, { signal });
  // The wait for busy parents does not depend on the link.
  return applyDeletion(zk, { ...plan, foundAtMs: Number.NEGATIVE_INFINITY }, { signal, znodesPerSecond });
}

/** The most round trips, and an action that resolves with the number of znodes that it has handled. */
const ACTIONS: Record<string, [number, (zk: Client) => Promise<number>]> = {
  "a listing": [5, async (zk) => (await walk(zk, "/t")).size],
  "an export": [8, async (zk) => (await exportAll(zk)).znodes.length],
  "a streamed export": [
    15,
    async (zk) => (await collect(readInSteps(zk, "/t", {}))).flatMap(({ found }) => found).length,
  ],
  "an export to a directory": [24, mirror],
  "an atomic import": [
    17,
    async (zk) => (await importTo(zk, "/u", znodesOf(TREE), { prefersAtomic: true })).created,
  ],
  "an import that overwrites with 2 kB": [
    36,
    async (zk) =>
      (await importTo(zk, "/t", znodesOf(TREE, { data: "b".repeat(2000) }), { existing: "overwrite" }))
        .updated,
  ],
  "an import of sequence counters": [
    29,
    async (zk) => (await importTo(zk, "/u", znodesOf(TREE, { counter: 30 }))).created,
  ],
  "a copy": [28, async (zk) => (await importTo(zk, "/u", [...(await exportAll(zk)).znodes])).created],
  "a move": [54, async (zk) => (await moveSubtree(zk, "/t", "/u", { signal, dryRun: false })).deleted],
  "an ACL change": [
    27,
    async (zk) =>
      (await writeAcls(zk, await planAclChange(zk, "/t", { signal }), READ_ACL, { signal })).changed,
  ],
  "a deletion of matches": [26, async (zk) => 1 + (await deleteFound(zk))],
};

async function expectRoundTrips(max: number, action: (zk: Client) => Promise<number>): Promise<void> {
  const { actor, zk, run } = await distant(TREE);
  const startMs = actor.nowMs;
  expect(await run(action(zk))).toBe(TREE.length);
  expect((actor.nowMs - startMs) / ROUND_TRIP_MS).toBeLessThanOrEqual(max);
}

describe("with 2,221 small znodes,", () => {
  for (const [name, [max, action]] of Object.entries(ACTIONS))
    test(`${name} takes at most ${max} round trips`, () => expectRoundTrips(max, action));

  test("a deletion of matches with Apache's guards takes few round trips", () =>
    expectRoundTrips(51, async (zk) => {
      withoutExtensions(zk);
      return 1 + (await deleteFound(zk));
    }));
});

test("the check of 160 values with schemas takes two requests for every 16", async () => {
  const values = childrenOf([""], 160);
  const { zk, run } = await distant(["", ...values.flatMap((path) => [path, `${path}.schema.json`])]);
  const submit = vi.spyOn(CallDispatcher.prototype, "submit");
  const paths = values.map((path) => `/t${path}`);
  expect(await run(checkConfigurations(zk, paths, async () => undefined, signal))).toHaveLength(160);
  expect(submit.mock.calls).toHaveLength(20);
});

describe.each([
  ["a wide subtree", flat(2000)],
  [
    "a deep one",
    ["", ...FIRST.flatMap((top) => Array.from({ length: 20 }, (_, at) => top + "/n".repeat(at)))],
  ],
])("on %s,", (_, paths) => {
  test.each<[string, number, (zk: Client) => Promise<unknown>]>([
    ["a listing", 0.1, (zk) => walk(zk, "/t")],
    ["a deletion", 1.2, (zk) => zk.deleteAll("/t", { batchSize: 100 })],
  ])("%s sends at most %d requests for each znode", async (_, max, action) => {
    const { zk, run } = await distant(paths);
    const submit = vi.spyOn(CallDispatcher.prototype, "submit");
    await run(action(zk));
    expect(submit.mock.calls.length).toBeGreaterThan(0);
    expect(submit.mock.calls.length / paths.length).toBeLessThanOrEqual(max);
  });
});

describe.each([
  ["a wide subtree", flat(2500)],
  ["a bushy one", TREE],
  [
    "a deep one",
    [
      "",
      ...childrenOf([""], 200).flatMap((top) => Array.from({ length: 15 }, (_, at) => top + "/n".repeat(at))),
    ],
  ],
])("on %s, at most 0.1 requests and 0.02 txns for each znode are taken by", (_, paths) => {
  const changed = znodesOf(paths, { data: "b" });
  const move = (keepsSource: boolean) => async (zk: Client) =>
    (await moveSubtree(zk, "/t", "/u", { signal, dryRun: false, keepsSource }))[
      keepsSource ? "copied" : "deleted"
    ];
  test.each<[string, (zk: Client) => Promise<number>]>([
    ["an export", async (zk) => (await exportAll(zk)).znodes.length],
    ["a streamed export", ACTIONS["a streamed export"]![1]],
    ["an import", async (zk) => (await importTo(zk, "/u", changed)).created],
    ["an overwrite", async (zk) => (await importTo(zk, "/t", changed, { existing: "overwrite" })).updated],
    ["a copy", move(true)],
    ["a move", move(false)],
  ])("%s", async (_, action) => {
    const { actor, zk, run } = await distant(paths);
    const [requests, zxid] = [actor.route.requests, zk.lastZxid];
    expect(await run(action(zk))).toBe(paths.length);
    expect((actor.route.requests - requests) / paths.length).toBeLessThanOrEqual(0.1);
    expect((zk.lastZxid - zxid) / paths.length).toBeLessThanOrEqual(0.02);
  });
});

test("a search for data reads many small parents together", async () => {
  const { actor, zk, run } = await distant(TREE);
  const [startMs, found] = [actor.nowMs, [] as unknown[]];
  await run(findZnodes(zk, "/t", { texts: ["a"] }, { signal, onFound: (znodes) => found.push(...znodes) }));
  expect(found).toHaveLength(TREE.length - 1);
  expect((actor.nowMs - startMs) / ROUND_TRIP_MS).toBeLessThanOrEqual(10);
});

describe("of large values, at most 8 MiB are in flight in", () => {
  test.each<[string, (zk: Client) => Promise<unknown>]>([
    ["an export", exportAll],
    ["an export to a directory", mirror],
    [
      "an import that compares them with small ones",
      (zk) => importTo(zk, "/t", znodesOf(flat(11)), { dryRun: true }),
    ],
    ["an import", (zk) => importTo(zk, "/u", znodesOf(flat(11), { data: MEGABYTE }))],
  ])("%s", async (_, action) => {
    const { zk, run } = await distant(flat(11), MEGABYTE);
    let inFlight = 0;
    let most = 0;
    for (const method of ["get", "create", "multi"] as const) {
      const call = (zk[method] as (...args: unknown[]) => Promise<never>).bind(zk);
      vi.spyOn(zk, method).mockImplementation((...args: unknown[]) => {
        // An inspection carries no value.
        if (String(args[0]).endsWith(INSPECTIONS.znode)) return call(...args);
        most = Math.max(most, ++inFlight);
        return call(...args).finally(() => inFlight--);
      });
    }
    await run(action(zk));
    expect(most).toBeGreaterThan(1);
    expect(most).toBeLessThanOrEqual(8);
  });
});

test("an import that compares no data still notices an ephemeral in the place of a znode", async () => {
  const { zk, run } = await distant([""]);
  const onProgress = (done: number) =>
    void (done === 2 && zk.multi([op.delete("/u/n0"), op.create("/u/n0", { mode: "ephemeral" })]));
  await expect(run(importTo(zk, "/u", znodesOf(flat(1)), { onProgress }))).rejects.toMatchObject({
    cause: { message: expect.stringContaining("ephemeral znode /u/n0") },
  });
});

test("an ACL change that loses the replies to writes and to a later read claims no exact count", async () => {
  const { actor, zk, run } = await distant(flat(2));
  // The root is the anchor of the markers, so it comes last, and its children are listed first.
  await run(zk.setAcl("/", parseAcl("world:anyone:a")));
  const targets = await run(planAclChange(zk, "/t", { signal }));
  actor.route.onRequest = (frame) => (frame.readInt32BE(4) === OpCode.setACL ? "loseReply" : undefined);
  await expect(run(writeAcls(zk, targets, READ_ACL, { signal }))).rejects.toThrow("At least 0 of 3");
});

describe("concurrent trials", () => {
  const znodes = znodesOf([...flat(800), "/n700/a"]);

  test("find a rejected write in a later one, before anything is written", async () => {
    const { zk, run, size } = await distant(["", "/n700"]);
    await run(zk.setAcl("/t/n700", READ_ACL));
    await expect(run(importTo(zk, "/t", znodes))).rejects.toThrow("does not let you create /t/n700/a");
    expect(await size("/t")).toBe(2);
  });

  test("are repeated singly after a lost connection, which skips no write", async () => {
    const { actor, zk, run } = await distant(["", "/n700"]);
    await run(zk.setAcl("/t/n700", READ_ACL));
    actor.route.onRequest = (frame) =>
      frame.readInt32BE(4) === OpCode.multi && frame.length > 4000 ? "loseRequest" : undefined;
    await expect(run(importTo(zk, "/t", znodes))).rejects.toThrow("does not let you create /t/n700/a");
  });
});

test("counters that no marker can raise advance together, within the allowance", async () => {
  const { actor, zk, run } = await distant(flat(101));
  const paths = childrenOf(["/t"], 101);
  await run(Promise.all(paths.map((path) => zk.setAcl(path, parseAcl("world:anyone:cdr")))));
  const startMs = actor.nowMs;
  const imported = run(
    importTo(zk, "/t", znodesOf(childrenOf([""], 101), { counter: 101 }), { onWarning() {} }),
  );
  await expect(imported).rejects.toThrow("of /t/n100 could not be raised");
  expect((actor.nowMs - startMs) / ROUND_TRIP_MS).toBeLessThanOrEqual(70);
  const stats = await run(Promise.all(paths.map((path) => zk.exists(path))));
  expect(stats.filter((stat) => counterOf(stat!) === 101)).toHaveLength(100);
});

describe("a deletion in concurrent batches", () => {
  test.each([
    [5000, [0]],
    [1000, Array(5).fill(0)],
    [100, Array(10).fill(700)],
  ])("of at most %i a second does not pause for the link", async (rate, expected) => {
    const { zk, run, pauses } = await distant(flat(1001));
    expect([await run(deleteFound(zk, rate)), pauses.slice(1)]).toEqual([1001, expected]);
  });

  test("deletes leaves at once, and spares their parent if it is used within three seconds", async () => {
    const { actor, zk, run, size } = await distant(["", "/p", "/p/a"]);
    const plan = await run(planDeletion(zk, "/t", {}, { signal }));
    const deletion = applyDeletion(zk, plan, { signal, znodesPerSecond: 5000 });
    await run(actor.sleep(2300));
    expect(await size("/t/p")).toBe(1);
    await run(zk.multi([op.create("/t/p/lock"), op.delete("/t/p/lock")]));
    expect([await run(deletion), await size("/t")]).toEqual([1, 2]);
  });

  test("pauses for as long as the servers take", async () => {
    const { actor, zk, run, pauses } = await distant(flat(1001));
    const send = zk[DELETE_UNCHANGED].bind(zk);
    vi.spyOn(zk, DELETE_UNCHANGED).mockImplementation((znodes) => actor.sleep(700).then(() => send(znodes)));
    await run(deleteFound(zk));
    expect(pauses.at(-1)).toBe(700);
  });

  test("counts all batches that ran beside a failed one, prefers an unknown outcome, and starts no more", async () => {
    const { zk, run, size } = await distant(flat(1001));
    const cause = new ConnectionError("lost", "the connection broke", { outcome: "unknown" });
    vi.spyOn(zk, DELETE_UNCHANGED).mockRejectedValueOnce(LOST).mockRejectedValueOnce(cause);
    await expect(run(deleteFound(zk))).rejects.toMatchObject({
      message: expect.stringContaining("At least 600 of 1001"),
      cause,
    });
    expect(await size("/t")).toBe(402);
  });

  test("drops all its pins before it needs room in a quota for the other guard", async () => {
    const { zk, run, size } = await distant(flat(200));
    const ephemerals = Array.from({ length: 400 }, (_, at) => op.create(`/t/z${at}`, { mode: "ephemeral" }));
    await run(zk.multi(ephemerals));
    await run(createQuota(zk, "/t", { ...NO_QUOTA, countHardLimit: 801 }));
    withoutExtensions(zk);
    expect([await run(deleteFound(zk)), await size("/t")]).toEqual([600, 1]);
  });

  test("shares one parent's counter as its guard, and spares a znode that was created again", async () => {
    const { zk, run } = await distant(["", "/p"]);
    const create = (path: string) => op.create(path, { mode: "ephemeral" });
    await run(zk.multi(childrenOf(["/t/p"], 600).map(create)));
    withoutExtensions(zk);
    const multi = zk.multi.bind(zk);
    let isReplaced = false;
    vi.spyOn(zk, "multi").mockImplementation((operations) => {
      if (!isReplaced && operations.some(({ path }) => path === "/t/p/n300")) {
        isReplaced = true;
        void multi([op.delete("/t/p/n300"), create("/t/p/n300")]);
      }
      return multi(operations);
    });
    expect([await run(deleteFound(zk)), (await run(zk.children("/t/p"))).children]).toEqual([599, ["n300"]]);
  });
});
