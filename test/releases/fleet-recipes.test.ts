// Today's recipes continue with the znodes and files of each release. During a rolling deployment, they also work
// beside those of the last release.
import { once } from "node:events";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { inParallel } from "../../src/base/concurrency.ts";
import * as client from "../../src/client/index.ts";
import * as recipes from "../../src/recipes/index.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { releasedModules } from "../support/release/released-code.ts";
import { LAST_RELEASE, releasedSince } from "../support/release/releases.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";

const DEADLINE_MS = 40_000;
const today = { ...client, ...recipes };

describe.each(releasedSince("91945877"))("%s", (commit) => {
  const root = temporaryDirectory("release");
  let release: typeof today;

  beforeAll(async () => {
    release = await releasedModules(commit, "client/index", "recipes/index");
  });
  afterAll(() => rmSync(root, { recursive: true }));

  async function twoClients() {
    const server = await startTestServer();
    const [older, newer] = await Promise.all([release.connect(server.connectString), server.connect()]);
    onTestFinished(async () => {
      await older.close();
      await server.close();
    });
    return { server, older, newer };
  }

  it("today's ScheduledJob honours the claim that it has stored", async () => {
    const { older, newer } = await twoClients();
    const dueMs = Date.now() - 10_000;
    await using released = new release.ScheduledJob(older, "/job");
    await expect(released.run(dueMs, () => Promise.reject(new Error("out of paper")))).rejects.toThrow(
      "paper",
    );
    await using job = new today.ScheduledJob(newer, "/job");
    expect(await job.run(dueMs, () => "again")).toEqual({ hasRun: false, reason: "claimed" });
    expect(await job.lastRun()).toMatchObject({ outcome: "failed" });
  });

  it("today's PartitionWorker takes over the partitions that it has stored", async () => {
    const { older, newer } = await twoClients();
    const options = {
      partitions: ["a", "b"],
      handler: (_: string, { signal }: { signal: AbortSignal }) => signal.aborted || once(signal, "abort"),
    };
    for (const start of [
      () => new release.PartitionWorker(older, "/feeds", options).start(),
      () => new today.PartitionWorker(newer, "/feeds", options).start(),
    ]) {
      await using worker = await start();
      await until("the worker owns both", () => worker.owned.length === 2, DEADLINE_MS);
      expect(worker.owned.toSorted()).toEqual(["a", "b"]);
    }
  });

  it("today's ServiceDiscovery starts during an outage from the file that it has written", async () => {
    const { server, older } = await twoClients();
    const cacheFile = join(root, "services.json");
    const written = await new release.ServiceDiscovery(older, "/services", { cacheFile }).start();
    await written.register({ name: "dépôt", address: "10.0.0.7", port: 80, payload: { zone: "数据" } });
    await until("the instance is listed", () => written.instances("dépôt").length === 1, DEADLINE_MS);
    const instances = written.instances("dépôt");
    await until(
      "the file has it",
      () => existsSync(cacheFile) && readFileSync(cacheFile, "utf8").includes("10.0.0.7"),
      DEADLINE_MS,
    );
    await server.stop();
    await using reader = today.connectLazily(server.connectString);
    const read = new today.ServiceDiscovery(reader, "/services", { cacheFile, onError: () => {} });
    await read.start();
    expect(read.instanceSource).toBe("file");
    expect(read.instances("dépôt")).toEqual(instances);
    await server.start();
    await Promise.all([read.close(), written.close()]);
  });

  if (commit !== LAST_RELEASE) return;

  it.each(["its", "today's"])(
    "%s workers obey the other's pause, and run each keyed job once",
    async (whose) => {
      const { older, newer } = await twoClients();
      const queues = [
        new release.WorkerQueue<number>(older, "/jobs"),
        new today.WorkerQueue<number>(newer, "/jobs"),
      ];
      const [consumer, producer] = whose === "its" ? queues : queues.toReversed();
      const values = Array.from({ length: 300 }, (_, value) => value);
      const putInto = (queue: typeof producer) => (value: number) =>
        queue!.put(value, { key: `${value}`, delayMs: value % 10 === 0 ? 1 : 0 });
      await producer!.pause();
      const ran: string[] = [];
      await using _ = consumer!.work((value, { id }) => ran.push(`${id} ${value}`), { concurrency: 4 });
      const ids = await inParallel(values.slice(0, 200), putInto(producer), 4);
      expect(ran).toEqual([]);
      await producer!.resume();
      ids.push(...(await inParallel(values.slice(200), putInto(producer), 4)));
      await consumer!.drained();
      expect(ran.toSorted()).toEqual(ids.map((id, value) => `${id} ${value}`).toSorted());
      expect([await inParallel(values, putInto(consumer)), await consumer!.size()]).toEqual([ids, 0]);
    },
  );

  it("its and today's ScheduledJob each honour the other's claims, also after a failed run", async () => {
    const { older, newer } = await twoClients();
    const jobs = [new release.ScheduledJob(older, "/job"), new today.ScheduledJob(newer, "/job")];
    let dueMs = Date.now() - 10_000;
    for (const [runner, other] of [jobs, jobs.toReversed(), jobs]) {
      dueMs += 1000;
      await expect(runner!.run(dueMs, () => Promise.reject(new Error("out of paper")))).rejects.toThrow(
        "paper",
      );
      expect(await other!.run(dueMs, () => "again")).toEqual({ hasRun: false, reason: "claimed" });
      expect(await other!.lastRun()).toMatchObject({ outcome: "failed" });
    }
    await Promise.all(jobs.map((job) => job.close()));
  });

  it("its and today's PartitionWorker share partitions, and never own one together", async () => {
    const { older, newer } = await twoClients();
    const running = new Set<string>();
    const overlaps: string[] = [];
    const options = {
      partitions: ["a", "b", "c", "d"],
      async handler(partition: string, { signal }: { signal: AbortSignal }) {
        if (running.has(partition)) overlaps.push(partition);
        running.add(partition);
        if (!signal.aborted) await once(signal, "abort");
        running.delete(partition);
      },
    };
    const shares = (...workers: { owned: string[] }[]) => workers.map(({ owned }) => owned.length).join();
    const first = await new release.PartitionWorker(older, "/feeds", options).start();
    const second = await new today.PartitionWorker(newer, "/feeds", options).start();
    await until("the release's planner has divided them", () => shares(first, second) === "2,2", DEADLINE_MS);
    await first.close();
    const third = await new release.PartitionWorker(older, "/feeds", options).start();
    await until("today's planner has divided them", () => shares(second, third) === "2,2", DEADLINE_MS);
    await Promise.all([second.close(), third.close()]);
    expect(overlaps).toEqual([]);
  });
});
