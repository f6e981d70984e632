// During a rolling deployment, the producers and workers of 0.10.0 share a queue with today's.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { inParallel } from "../../src/base/concurrency.ts";
import type { connect } from "../../src/client/index.ts";
import { WorkerQueue } from "../../src/recipes/index.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { QUIET } from "../support/applications.ts";
import { extract } from "../support/release/extract.ts";
import { bundle } from "../support/repository/bundle.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

/** The last release without keys and pauses. */
const COMMIT = "a4340e95f";
const root = temporaryDirectory("release");
let release: { connect: typeof connect; WorkerQueue: typeof WorkerQueue };

beforeAll(async () => {
  extract(COMMIT, ["src"], root);
  const entry = join(root, "library.ts");
  writeFileSync(
    entry,
    'export { connect } from "./src/client/index.ts"; export { WorkerQueue } from "./src/recipes/index.ts";',
  );
  await bundle([entry], root);
  release = await import(join(root, "library.mjs"));
});
afterAll(() => rmSync(root, { recursive: true }));

it("its workers process keyed jobs under their ids, and ignore a pause", async () => {
  await using server = await startTestServer();
  await using zk = await release.connect(server.connectString);
  const [older, newer] = [
    new release.WorkerQueue(zk, "/jobs"),
    new WorkerQueue(await server.connect(), "/jobs"),
  ];
  const values = Array.from({ length: 300 }, (_, value) => value);
  const put = (value: number) => newer.put(value, { key: `${value}`, delayMs: value % 10 === 0 ? 1 : 0 });
  await newer.pause();
  const ids = await inParallel(values.slice(0, 200), put);
  const ran: string[] = [];
  await using _ = older.work((value, { id }) => ran.push(`${id} ${value}`), { concurrency: 4 });
  ids.push(...(await inParallel(values.slice(200), put, 4)));
  await older.drained();
  expect(ran.toSorted()).toEqual(ids.map((id, value) => `${id} ${value}`).toSorted());
  expect([await inParallel(values, put), await older.size()]).toEqual([ids, 0]);
});

it("today's calls continue with a queue that it has stored", async () => {
  await using server = await startTestServer();
  await using zk = await release.connect(server.connectString);
  const older = new release.WorkerQueue(zk, "/jobs", QUIET);
  const dead = await older.put("dead");
  const failing = older.work(() => Promise.reject(new Error("failed")), { attemptsMax: 1 });
  await older.drained();
  await failing.stop();
  await older.put("waiting");
  await older.put("delayed", { delayMs: 1 });
  const newer = new WorkerQueue(await server.connect(), "/jobs");
  for (const delayMs of [0, 900_000])
    expect(await newer.cancel(await older.put("cancelled", { delayMs }))).toMatchObject({
      isCancelled: true,
    });
  await newer.put("keyed", { key: "a" });
  expect(await newer.retry(dead)).toBe(true);
  const ran: unknown[] = [];
  await using _ = newer.work((value) => ran.push(value));
  await newer.drained();
  expect(ran.toSorted()).toEqual(["dead", "delayed", "keyed", "waiting"]);
});
