// A worker queue under quotas and rules, and what `menagerie apps` says about it.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { expect, it, vi } from "vitest";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { searchApplications } from "../../../src/applications/search.ts";
import { INSPECTIONS } from "../../../src/protocol/inspection.ts";
import {
  LockingQueue,
  UnrecoverableError,
  WorkerQueue,
  type WorkerQueuePutOptions,
} from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { addDeadLetters } from "../../support/applications.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { readDocs } from "../../support/repository/generated-section.ts";
import { until } from "../../support/until.ts";

const P = "/queues/mails";
const WAIT_MS = 60_000;
const ENFORCING = { settings: { enforceQuota: "true" } };

function menagerie({ connectString }: TestServer, line: string) {
  const [command, ...args] = line.split(" ");
  return runMenagerie(
    command === "cli"
      ? [command, "-server", connectString, ...args]
      : [command!, ...args, "--server", connectString],
  );
}

/** Puts jobs until the quota rejects one, and resolves with their ids. */
async function fill(queue: WorkerQueue, optionsOf: (n: number) => WorkerQueuePutOptions = () => ({})) {
  const ids: string[] = [];
  const putAll = async (): Promise<void> => {
    while (ids.length < 100) ids.push(await queue.put("x".repeat(20), optionsOf(ids.length)));
  };
  await expect(putAll()).rejects.toMatchObject({ code: "QUOTAEXCEEDED", outcome: "not-applied" });
  return ids;
}

it("the guide's quotas reject producers, and the queue drains with delayed and keyed jobs", async () => {
  await using server = await startTestServer(ENFORCING);
  const lines = /## Limit a queue's size.*?```sh\n(.*?)\n```/s.exec(readDocs("guides/queues.md"))![1]!;
  for (const line of lines.replaceAll("10001", "11").split("\n"))
    expect(await menagerie(server, line.replace("menagerie ", ""))).toMatchObject({ code: 0 });
  const queue = new WorkerQueue(await server.connect(), P);
  const ids = await fill(queue, (n) => (n % 2 === 0 ? { key: `${n}` } : {}));
  const delayed = await fill(queue, (n) => ({ key: `delayed ${n}`, delayMs: 1 }));
  expect([ids.length, delayed.length, await queue.put(1, { key: "0" })]).toEqual([10, 10, ids[0]]);
  const apps = await menagerie(server, "apps");
  expect([apps.code, apps.out]).toEqual([
    0,
    expect.stringContaining(`quota of ${P}/entries is used up (11 of 11`),
  ]);
  const ran: string[] = [];
  await using _ = queue.work((_, { id }) => ran.push(id), { concurrency: 4 });
  await queue.drained();
  expect(ran.toSorted()).toEqual([...ids, ...delayed].toSorted());
  // The put that was rejected has not used up its key.
  expect(ids).not.toContain(await queue.put(1, { key: "10" }));
});

it.each([
  ["-N 12", "12 of 12 znodes", 0],
  ["-N 12", "12 of 12 znodes", 1],
  ["-B 200", "198 of 200 bytes", 0],
])(
  "a quota %s above the queue is named by apps and the worker (%s, delay %i)",
  async (limit, usage, delayMs) => {
    await using server = await startTestServer(ENFORCING);
    const zk = await server.connect();
    for (const part of ["entries", "taken", "delayed/entries", "delayed/taken"])
      await zk.ensurePath(`${P}/${part}`);
    await menagerie(server, `cli setquota ${limit} /queues`);
    const errors: unknown[] = [];
    const queue = new WorkerQueue(zk, P, { onError: (error) => errors.push(error) });
    const [id] = await fill(queue, () => ({ delayMs }));
    await using _ = queue.work(() => {});
    const text = `he hard quota of /queues is used up (${usage})`;
    expect(await until("an error", () => errors[0], WAIT_MS)).toMatchObject({
      code: "QUOTAEXCEEDED",
      message: expect.stringContaining(text),
    });
    const { code, out } = await menagerie(server, "apps --json");
    expect([code, JSON.parse(out).applications]).toMatchObject([
      1,
      [{ problems: [{ code: "full-quota", message: expect.stringContaining(text) }], warnings: [] }],
    ]);
    expect(await queue.cancel(id!)).toEqual({ isCancelled: true, state: "waiting" });
  },
);

it("apps warns of a byte quota that has room for a lock, but not for a job", async () => {
  await using server = await startTestServer(ENFORCING);
  const queue = new WorkerQueue(await server.connect(), P);
  const put = () => queue.put("x".repeat(1498));
  await put();
  await menagerie(server, `cli setquota -B 4000 ${P}/entries`);
  expect((await menagerie(server, "apps")).out).not.toContain("quota");
  await put();
  await expect(put()).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
  expect((await menagerie(server, "apps")).out).toContain(
    `The hard quota of ${P}/entries is used up (3000 of 4000 bytes, and a job takes up to 1500)`,
  );
});

it.each([
  ["say that they enforce none", true, []],
  [
    "do not say whether they enforce it",
    false,
    [expect.stringContaining("No job is being taken"), expect.stringContaining("if the servers enforce")],
  ],
])("a full quota is not blamed for a stall if the servers %s", async (_, tells, warnings) => {
  await using server = await startTestServer({ settings: { enforceQuota: "false" } });
  const zk = await server.connect();
  for (const job of [1, 2, 3]) await new WorkerQueue(zk, P).put(job);
  await menagerie(server, "cli setquota -N 2 /queues");
  // Apache's servers take an inspection for a missing znode.
  const get = zk.get.bind(zk);
  if (!tells)
    vi.spyOn(zk, "get").mockImplementation((path, options) =>
      get(path.replace(INSPECTIONS.policies, "missing"), options),
    );
  const steps = await Array.fromAsync(searchApplications(zk, "/", {}));
  expect(steps.flatMap((step) => step.applications)).toMatchObject([{ problems: [], warnings }]);
});

it("a retry that a quota refuses names the znode that is full", async () => {
  await using server = await startTestServer(ENFORCING);
  const zk = await server.connect();
  await addDeadLetters(zk, P, 1);
  await zk.ensurePath(`${P}/entries`);
  await menagerie(server, `cli setquota -N 1 ${P}/entries`);
  const queue = new WorkerQueue(zk, P);
  const [letter] = await queue.deadLetters();
  await expect(queue.retry(letter!.id)).rejects.toMatchObject({
    code: "QUOTAEXCEEDED",
    path: `${P}/entries`,
  });
});

it("apps says when a consumer ignores a pause", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  const items = new LockingQueue(zk, P);
  for (const item of ["1", "2"]) await items.put(item);
  await using _before = await items.take();
  await menagerie(server, `apps pause ${P}`);
  expect((await menagerie(server, "apps")).out).not.toContain("since");
  await using _after = await items.take();
  expect((await menagerie(server, "apps")).out).toContain("but a consumer has taken a job since");
});

it("a block repeats neither the jobs that have succeeded nor those that are given up", async () => {
  const digest = createHash("sha1").update("super:secret").digest("base64");
  await using server = await startTestServer({
    settings: { "DigestAuthenticationProvider.superDigest": `super:${digest}` },
  });
  const admin = await server.connect({ auth: [{ scheme: "digest", auth: "super:secret" }] });
  const errors: unknown[] = [];
  const zk = await server.connect({ sessionTimeoutMs: 60_000 });
  const queue = new WorkerQueue<number>(zk, P, { onError: (error) => errors.push(error) });
  for (const job of [0, 1, 2, 3]) await queue.put(job);
  const gate = new AbortController();
  const reads = vi.spyOn(zk, "get");
  const started: number[] = [];
  const handler = async (job: number): Promise<void> => {
    started.push(job);
    await once(gate.signal, "abort");
    if (job === 3) throw new UnrecoverableError("closed");
  };
  await using worker = queue.work(handler, { concurrency: 4 });
  const events: string[] = [];
  worker.on(({ type }) => events.push(type));
  // A lock whose watch is denied counts as lost, and an error after that is not the job's fault.
  const watched = () => reads.mock.calls.filter(([path]) => path.startsWith(`${P}/taken/`));
  await until("the jobs run", () => started.length === 4 && watched().length === 4, WAIT_MS);
  await zk.sync(P);
  const rule = await addRule(admin, { rule: `subtree ${P} block` });
  gate.abort();
  await until("the denials", () => errors.length >= 4, WAIT_MS);
  await removeRules(admin, [rule]);
  await until("the results", () => events.length >= 4, WAIT_MS);
  expect([started, events.toSorted()]).toEqual([
    [0, 1, 2, 3],
    ["completed", "completed", "completed", "dead"],
  ]);
});
