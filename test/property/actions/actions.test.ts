// Success of an action means that its postcondition holds, and a failure says exactly what was done.
// ACTION_RUNS and ACTION_SEED select more scenarios, or others.

import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { IncompleteError } from "../../../src/actions/action-error.ts";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { importSubtree } from "../../../src/actions/import/import-subtree.ts";
import { moveSubtree } from "../../../src/actions/move.ts";
import { removeRules } from "../../../src/actions/rules.ts";
import { planAclChange, writeAcls } from "../../../src/actions/set-acl.ts";
import { IN_FLIGHT_MAX } from "../../../src/base/concurrency.ts";
import { runHistorical } from "../../../src/cli/commands/history/run-historical.ts";
import { MENAGERIE_WORDING } from "../../../src/cli/frame/wording.ts";
import { nextSteps } from "../../../src/cli/session/failure.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, connect, op, parseAcl } from "../../../src/client/index.ts";
import { digestId } from "../../../src/core/auth/digest-scheme.ts";
import type { HistoryQuery } from "../../../src/protocol/history.ts";
import { historicalContext } from "../../support/cli/command-contexts.ts";
import { replacePauses } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import {
  ActionRun,
  type Model,
  QUOTA_ZNODES,
  SCENARIOS,
  type Scenario,
} from "../../support/clients/action-model.ts";
import { NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const RUNS = Number(process.env.ACTION_RUNS ?? (IS_FULL_TIER ? 25 : 10));
const SEED = Number(process.env.ACTION_SEED ?? 1);

let server: Awaited<ReturnType<typeof startWithDashboard>>;
let clients: ActionRun["clients"];
let homes = 0;

beforeAll(async () => {
  server = await startWithDashboard({
    extendedTypesEnabled: "true",
    enforceQuota: "true",
    "znode.container.checkIntervalMs": "86400000",
    "DigestAuthenticationProvider.superDigest": digestId("super:s3cr3t", "sha1"),
  });
  const admin = await connect(server.address, { auth: [{ scheme: "digest", auth: "super:s3cr3t" }] });
  clients = { admin, actor: await connect(server.address), other: await connect(server.address) };
  // The actor has all history only while it could make itself an administrator.
  await admin.setAcl("/", parseAcl("digest:root:hash:cdrwa,world:anyone:cdra"));
  // A feed keeps the session of history queries open, whose txns would otherwise fall into a dry run.
  for (const client of [admin, clients.actor])
    await client.changes("/zookeeper/config", { from: "state" }).next();
});
afterAll(async () => {
  await Promise.all(Object.values(clients).map((client) => client.close()));
  await server[Symbol.asyncDispose]();
});

const settled = <T>(action: Promise<T>): Promise<T | Error> => action.catch((error: Error) => error);
const lasting = (tree: Model): Model => new Map([...tree].filter(([, { mode }]) => mode !== "ephemeral"));

/** A counter may be higher than in the model, but never lower. */
function expectTree(actual: Model, expected: Model, ignored: ReadonlySet<string> = new Set()): void {
  const capped = (tree: Model) =>
    Object.fromEntries(
      [...tree]
        .filter(([path]) => !ignored.has(path))
        .map(([path, znode]) => [
          path,
          { ...znode, counter: Math.min(znode.counter, expected.get(path)?.counter ?? 0) },
        ]),
    );
  expect(capped(actual)).toEqual(capped(expected));
}

async function expectNoTxn(dryRun: () => Promise<unknown>): Promise<void> {
  const zxid = () => clients.admin.sync("/").then(() => clients.admin.lastZxid);
  const before = await zxid();
  await settled(dryRun());
  expect(await zxid(), "the zxid after a dry run").toBe(before);
}

/**
 * A failure needs a cause in the scenario, and must count the znodes that were written.
 * @param hidden how many more writes other clients may have overwritten
 */
function expectExact({ scenario, touched }: ActionRun, error: Error, written: number, hidden = 0): void {
  const hasCause =
    scenario.interruption !== undefined || touched.size > 0 || scenario.rule?.effect === "write=nobody";
  expect(hasCause, error.stack).toBe(true);
  expectCount(error, written, hidden);
}

function expectCount(error: Error, written: number, hidden: number): void {
  const [, isLowerBound, count = 0] = /(At least )?(\d+) of \d+/.exec(error.message) ?? [];
  expect(Number(count), error.message).toBeLessThanOrEqual(written + hidden);
  if (!isLowerBound) expect(Number(count), error.message).toBeGreaterThanOrEqual(written);
}

/** Follows the printed advice after another client has written on. The tree must then be as if only the others had written. */
async function expectRevertible(run: ActionRun, result: unknown, mayAddChild = true): Promise<void> {
  if (!(result instanceof IncompleteError)) return;
  const { admin } = clients;
  if (run.ruleId !== undefined) await removeRules(admin, [run.ruleId]);
  run.ruleId = undefined;
  const later = `${mayAddChild && (await admin.exists(run.top)) ? run.top : run.home}/later`;
  await admin.create(later, { data: "theirs" });
  const address = server.address + (run.scenario.hasChroot ? run.home : "");
  const menagerie = (line: string) =>
    runMenagerie([...line.split(" "), "--server", address, "--auth", "super:s3cr3t"]);
  let advice = nextSteps(result, MENAGERIE_WORDING).split("run: menagerie ")[1]!;
  if (advice.startsWith("history")) {
    const lines = (await menagerie(`${advice} --json`)).out.split("\n");
    const own = lines.findLast((line) => line.includes(`"session":"${clients.actor.session!.id}"`));
    if (own === undefined) return;
    advice = `undo ${JSON.parse(own).zxid} ${result.undo.path}`;
  }
  const before = await run.read();
  const { code, out, err } = await menagerie(`${advice} --yes --partial --widen-acls`);
  await admin.delete(later, { version: 0 });
  // Writes in the action's own session are part of its operation.
  if (run.scenario.writes.some(({ isSameSession }) => isSameSession)) return;
  const after = await run.read();
  for (const path of run.touched)
    if (before.has(path)) expect(after.get(path)?.data, `${advice}: ${path}`).toBe(before.get(path)!.data);
  if (run.touched.size > 0) return;
  const contentOf = (tree: Model) =>
    new Map([...lasting(tree)].map(([path, znode]) => [path, { ...znode, counter: 0 }]));
  expect([code, contentOf(after), (await run.read(`${run.top}-new`)).size], advice + out + err).toEqual([
    0,
    contentOf(run.model),
    0,
  ]);
}

const PROPERTIES: Record<string, (run: ActionRun) => Promise<void>> = {
  async delete(run) {
    const options = { signal: run.controller.signal, batchSize: run.scenario.batchSize };
    await run.govern();
    await expectNoTxn(() => deleteSubtree(run.client(false), run.root, { ...options, dryRun: true }));
    const result = await settled(deleteSubtree(run.client(), run.root, options));
    const left = await run.read();
    if (run.scenario.rule?.effect === "write=nobody") expectTree(left, run.model);
    if (result instanceof Error) expectExact(run, result, run.model.size - left.size);
    else expect([left.size, result]).toEqual([0, run.model.size]);
    await expectRevertible(run, result);
  },

  async "find --delete"(run) {
    const client = run.client();
    const { signal } = run.controller;
    await run.govern();
    const options = { signal, znodesPerSecond: run.scenario.batchSize };
    const result = await settled(
      planDeletion(client, run.root, {}, options).then((plan) => applyDeletion(client, plan, options)),
    );
    const left = await run.read();
    for (const path of run.touched) expect(left.get(path)?.data, path).toBe(run.model.get(path)?.data);
    if (result instanceof Error) expectExact(run, result, run.model.size - left.size);
    else expect(result).toBe(run.model.size - left.size);
    await expectRevertible(run, result);
  },

  async move(run) {
    const { batchSize, rule, quota } = run.scenario;
    const options = { signal: run.controller.signal, batchSize, skipsEphemerals: true };
    const move = (dryRun: boolean) =>
      moveSubtree(run.client(!dryRun), run.root, `${run.root}-new`, { ...options, dryRun });
    await run.govern();
    // An ephemeral znode stays where it is, so the move takes nothing out of its rule.
    const isRuled = rule !== undefined && run.model.get(run.pick(rule.target))?.mode !== "ephemeral";
    await expectNoTxn(() => move(true));
    const result = await settled(move(false));
    const left = await run.read();
    const moved = await run.read(`${run.top}-new`);
    for (const [path, { data }] of run.model)
      expect((left.get(path) ?? moved.get(path))?.data, path).toBe(data);
    if (isRuled && /^(read|write)=/.test(rule.effect))
      return expect([result, moved.size]).toEqual([expect.any(Error), 0]);
    if (result instanceof Error) {
      const isDeleting = result instanceof IncompleteError && result.path === run.root;
      expectExact(
        run,
        result,
        isDeleting ? run.model.size - left.size : moved.size,
        isDeleting ? run.touched.size : 0,
      );
      return expectRevertible(run, result);
    }
    const kept = new Set(result.kept.map(({ path }) => path.slice(run.root.length)));
    expect(kept).toEqual(new Set([...left.keys()].filter((path) => moved.has(path))));
    // A parent that a client deleted after the move had emptied it stays with its children.
    const emptied = [...run.touched].filter((path) =>
      [...run.model.keys()].some((each) => each.startsWith(`${path}/`)),
    );
    expectTree(moved, lasting(run.model), new Set([...left.keys(), ...emptied]));
    expect([/rule/, /quota/].map((word) => word.test(result.warnings.join()))).toEqual([
      rule !== undefined,
      quota !== undefined,
    ]);
  },

  async "acl set -R"(run) {
    // The second ACL locks the caller out.
    const acl = run.scenario.variant ? "world:anyone:cdra" : "digest:app:hash:cdrwa";
    const client = run.client();
    const { signal } = run.controller;
    await run.govern();
    const result = await settled(
      planAclChange(client, run.root, { signal }).then((targets) =>
        writeAcls(client, targets, parseAcl(acl), { signal }),
      ),
    );
    const tree = await run.read();
    const left = [...tree].flatMap(([path, znode]) => (znode.acl === acl ? [] : run.root + path));
    // An undo does not open an ACL over a new child.
    await expectRevertible(run, result, run.scenario.variant);
    if (result instanceof Error) return expectExact(run, result, tree.size - left.length, run.touched.size);
    const named = result.rejected.map(({ path }) => path);
    expect(left.filter((path) => !named.some((top) => path.startsWith(top)))).toEqual([]);
    if (run.scenario.variant || run.scenario.writes.length === 0) expect(named).toEqual([]);
  },

  async import(run) {
    const paths = [...(run.scenario.variant ? run.model : lasting(run.model)).keys(), "/new", "/new/leaf"];
    // The import's batch size is fixed, so some files exceed it.
    if (run.scenario.batchSize === 1) for (let at = 0; at < IN_FLIGHT_MAX; at++) paths.push(`/new/${at}`);
    const file = { root: run.root, znodes: paths.map((path) => ({ path, data: "imported" })) };
    const warnings: string[] = [];
    const options = {
      root: run.root,
      existing: "overwrite",
      prefersAtomic: true,
      signal: run.controller.signal,
      onWarning: (text: string) => void warnings.push(text),
    } as const;
    const hasEphemeral = paths.some((path) => run.model.get(path)?.mode === "ephemeral");
    await run.govern();
    await expectNoTxn(() => importSubtree(run.client(false), file, { ...options, dryRun: true }));
    const result = await settled(importSubtree(run.client(), file, { ...options, dryRun: false }));
    const tree = await run.read();
    const written = [...tree.values()].filter(({ data }) => data === "imported").length;
    const { code } = (result instanceof IncompleteError ? result.cause : result) as { code?: string };
    if (hasEphemeral) expect([String(result), written]).toEqual([expect.stringContaining("ephemeral"), 0]);
    else if (code === "QUOTAEXCEEDED") {
      expect(paths.length).toBeGreaterThan(QUOTA_ZNODES);
      if (run.scenario.hasChroot) expect(warnings.join()).toContain("hard quota");
      else expect(written).toBe(0);
      expectCount(result as Error, written, run.touched.size);
    } else if (result instanceof Error) expectExact(run, result, written, run.touched.size);
    else {
      for (const path of paths)
        if (tree.has(path)) expect(["imported", "changed"], path).toContain(tree.get(path)!.data);
        else expect(run.touched).toContain(path);
      expect(warnings.join().includes("already deleted")).toBe(paths.some((path) => !tree.has(path)));
    }
    await expectRevertible(run, result, code !== "QUOTAEXCEEDED");
  },

  async undo(run) {
    const before = await deleteInAttempts(run);
    run.model.clear();
    run.touched.clear();
    for (const [path, znode] of before) run.model.set(path, znode);
    // The server would reap an empty container that has a counter, so an undo does not restore that counter.
    for (const [path, znode] of before)
      if (znode.mode === "container") before.set(path, { ...znode, counter: 0 });
    await run.govern();
    const lines: string[] = [];
    const undo = (client: Client, options: object, signal = NEVER_ABORTED) => {
      const console = { out() {}, err: (line: string) => lines.push(line) };
      const sendQuery = (query: HistoryQuery) => sendHistoryQuery(client, query);
      return runHistorical(
        "undo",
        { args: [run.root], options },
        historicalContext({ client, sendQuery, signal, console }),
      );
    };
    await expectNoTxn(() => undo(run.client(false), { dryRun: true }));
    const result = await settled(undo(run.client(), { yes: true, widenAcls: true }, run.controller.signal));
    // If another session has made a first attempt, the undo refuses, and its last command reverts both attempts.
    const isUnclear = String(result).includes("unclear which deletion");
    if (result instanceof Error) {
      const restored = [...(await run.read()).keys()].filter((path) => before.has(path)).length;
      if (isUnclear) expect([restored, result.message]).toEqual([0, expect.stringContaining("2 sessions")]);
      else expectExact(run, result, restored, run.touched.size + Number(run.scenario.variant));
      if (run.scenario.rule?.effect === "write=nobody") return expect(restored).toBe(0);
      const [, from, to] = /.*--from (\w+) --to (\w+)/s.exec(result.message) ?? [];
      await undo(run.client(false), { yes: true, widenAcls: true, partial: true, from, to }).catch((error) =>
        expect([error.code, run.touched.size > 0]).toEqual(["CONFLICT", true]),
      );
    }
    const tree = await run.read();
    expectTree(tree, before, run.touched);
    expect([...before].filter(([path, { mode }]) => mode === "persistent" && !tree.has(path))).toEqual([]);
    if (!isUnclear) expect(lines.join()).toContain("before its deletion began");
  },
};

/** Deletes the subtree in batches from two sessions, which also write elsewhere. Resolves with its state before. */
async function deleteInAttempts({ model, scenario, home, top }: ActionRun): Promise<Model> {
  const paths = [...model.keys()].reverse();
  for (let step = 0; paths.length > 0; step++) {
    const client = step < (scenario.writes[0]?.before ?? 0) ? clients.other : clients.actor;
    await client.multi(paths.splice(0, scenario.batchSize).map((path) => op.delete(top + path)));
    if (scenario.writes.some(({ before }) => before === step)) await client.set(home, "alive");
  }
  if (scenario.variant) await clients.admin.delete(`${home}/p`);
  return lasting(model);
}

test.each(Object.entries(PROPERTIES))(
  "%s holds its postcondition, or reports what is left",
  async (name, check) => {
    if (name === "find --delete") replacePauses();
    const property = fc.property(SCENARIOS, async (scenario) => {
      const run = new ActionRun(scenario, clients, `/home${homes++}`);
      try {
        await run.plant();
        await check(run);
      } finally {
        if (run.ruleId !== undefined) await removeRules(clients.admin, [run.ruleId]);
      }
    });
    // Random interruptions often come after the last write.
    const examples = (await fc.sample(SCENARIOS, { numRuns: 6, seed: SEED })).map(
      (scenario, at): [Scenario] => [
        {
          ...scenario,
          writes: scenario.writes.map((write) => ({ ...write, isSameSession: false })),
          interruption: { before: at >> 1, kind: at % 2 ? "signal" : "lost reply" },
        },
      ],
    );
    // Few random imports exceed their quota.
    const overQuota = { quota: 0, batchSize: 1, variant: false, rule: undefined, interruption: undefined };
    for (const hasChroot of name === "import" ? [false, true] : [])
      examples.push([{ ...examples[0]![0], ...overQuota, writes: [], hasChroot }]);
    await fc.assert(property, { numRuns: RUNS + examples.length, examples, seed: SEED, endOnFailure: true });
  },
  600_000,
);
