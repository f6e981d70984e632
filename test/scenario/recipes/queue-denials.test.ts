// A worker queue under quotas and rules, and what `menagerie apps` says about it.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { expect, it, vi } from "vitest";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { UnrecoverableError, WorkerQueue, type WorkerQueuePutOptions } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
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
