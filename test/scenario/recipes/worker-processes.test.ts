import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import type { WorkerMessage } from "../../support/processes/queue-worker.ts";
import { bundle } from "../../support/repository/bundle.ts";

const SEED = Number(process.env.SEED ?? 1);
const HEALTHY = Array.from({ length: 40 }, (_, job) => job);

it(`workers complete every healthy job despite kills, expiries and poison jobs (SEED=${SEED})`, async () => {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-workers-"));
  const children = new Set<ChildProcess>();
  onTestFinished(() => {
    for (const child of children) child.removeAllListeners().kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  });
  await bundle([join(import.meta.dirname, "../../support/processes/queue-worker.ts")], directory);
  await using server = await startTestServer();
  const queue = new WorkerQueue<number>(await server.connect(), "/jobs");
  const rng = createPrng(SEED);
  const jobs = [...HEALTHY];
  for (const poison of [-1, -2]) jobs.splice(rng.below(20), 0, poison);
  for (const job of jobs) await queue.put(job, { delayMs: rng.below(8) === 0 ? 1 : 0 });

  // A job has six attempts. Poison jobs can take two of them, which leaves room for three other faults.
  const faults = new Map(["kill", "expire", "kill"].map((fault, at) => [10 * at + rng.below(10), fault]));
  const handled = new Set<number>();
  const startWorker = (): void => {
    const child = fork(join(directory, "queue-worker.mjs"), [server.connectString]);
    children.add(child);
    let session = 0n;
    // The session may have ended already.
    const expire = () => void server.expireSession(session).catch(() => {});
    child.on("message", (message: WorkerMessage) => {
      if ("session" in message) return void (session = BigInt(message.session));
      handled.add(message.handled);
      if (faults.get(message.handled) === "kill") child.kill("SIGKILL");
      if (faults.get(message.handled) === "expire") expire();
      faults.delete(message.handled);
    });
    child.on("close", () => {
      expire();
      startWorker();
    });
  };
  startWorker();
  startWorker();

  await queue.drained();
  expect((await queue.deadLetters()).map(({ value }) => value).sort()).toEqual([-1, -2]);
  expect([handled, faults.size]).toEqual([new Set(HEALTHY), 0]);
}, 120_000);
