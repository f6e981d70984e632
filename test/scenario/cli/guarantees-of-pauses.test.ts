import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { removalsOf } from "../../../src/applications/queue-stalls.ts";
import { Source } from "../../../src/applications/source.ts";
import { digestAcl, parseAcl } from "../../../src/client/index.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { PAUSES } from "../../support/cli/front-ends.ts";
import {
  at,
  menagerie,
  newRoot,
  newTree,
  size,
  useFrontEnds,
  zk,
} from "../../support/cli/shared-front-ends.ts";

useFrontEnds();

const stateOf = async (path: string) =>
  JSON.parse((await menagerie("apps", path, "--json")).out).applications[0];

/** A queue whose job has been due since 1970. */
async function stalledQueue(path = newRoot()): Promise<string> {
  await zk.createAll(`${path}/delayed/entries/entry-100-0000000001000-0000000000`, { data: "1" });
  return path;
}

describe.each(Object.keys(PAUSES))("a pause through the %s", (name) => {
  const change = (path: string, action: "pause" | "resume") => PAUSES[name]!(at, path, action);

  test("needs only the rights to the queue, can be repeated, and is no stall", async () => {
    const root = newRoot();
    const path = await stalledQueue(`${root}/mails`);
    await zk.setAcl(root, parseAcl("auth::cdrwa"));
    const beforeMs = Date.now();
    expect(await change(path, "pause")).toBeUndefined();
    const { paused, warnings } = await stateOf(path);
    expect(warnings).toEqual([expect.stringContaining(`Paused by ${paused.pausedBy} `)]);
    expect(paused.pausedAtMs).toBeGreaterThanOrEqual(beforeMs);
    expect([await change(path, "pause"), (await stateOf(path)).paused]).toEqual([undefined, paused]);
    const queue = new WorkerQueue(zk, path);
    await using _ = queue.work(() => {});
    for (const _ of [1, 2]) expect(await change(path, "resume")).toBeUndefined();
    await queue.drained();
    expect(await stateOf(path)).toMatchObject({ state: "ok", paused: null });
  });

  test("refuses a path that is no queue, and a queue that the user may not write", async () => {
    const [tree, missing, path] = [await newTree(0), newRoot(), await stalledQueue()];
    await zk.create(`${tree}/keys`);
    expect(await change(tree, "pause")).toContain("is not a worker queue");
    expect(await change(missing, "pause")).toContain("does not exist");
    await zk.create(`${path}/taken`, { acl: parseAcl("world:anyone:r") });
    expect(await change(path, "pause")).toBeDefined();
    expect([await size(tree), await size(missing), (await zk.exists(`${path}/taken`))!.version]).toEqual([
      2, 0, 0,
    ]);
  });
});

/** A queue that everybody may pause, and whose ACL names bob's password. */
async function queueOfBob(): Promise<string> {
  const path = await stalledQueue();
  await zk.setAcl(path, [...digestAcl("bob", "secret"), ...parseAcl("world:anyone:cdrwa")]);
  return path;
}

test.each(["bob:wrong", "eve:unknown"])("a pause with --auth %s does not name that user", async (auth) => {
  const path = await queueOfBob();
  await menagerie("apps", "pause", path, "--auth", auth);
  expect((await stateOf(path)).paused.pausedBy).not.toContain(`digest:${auth.split(":")[0]}`);
});

test("apps shows the login that has paused a queue, and the time, in its text and its gauges", async () => {
  const path = await queueOfBob();
  expect((await menagerie("apps", "pause", path, "--auth", "bob:secret")).out).toContain(
    `apps resume ${path}`,
  );
  expect((await menagerie("apps", "pause", path)).out).toContain("was already paused by digest:bob");
  expect(await menagerie("apps", path)).toMatchObject({
    code: 0,
    out: expect.stringContaining("Paused by digest:bob"),
  });
  const { out } = await menagerie("apps", path, "--prometheus");
  const labels = `root="${path}",kind="queue",path="${path}"`;
  const seconds = (await stateOf(path)).paused.pausedAtMs / 1000;
  expect(out).toContain(`\nmenagerie_app_queue_paused{${labels}} 1\n`);
  expect(out).toContain(
    `\nmenagerie_app_queue_pause_timestamp_seconds{${labels},by="digest:bob"} ${seconds}\n`,
  );
});

test("apps shows a pause for whose name a quota had no room", async () => {
  const path = await stalledQueue();
  await zk.create(`${path}/taken`, { data: '{"pausedBy":"?","pausedAtMs":0}' });
  expect((await menagerie("apps", path)).out).toContain("Paused by an unknown client");
  expect((await menagerie("apps", "resume", path)).out).toContain("Resumed");
  expect(await stateOf(path)).toMatchObject({ paused: null });
});

test("a queue that is restored from its export keeps its pause and its keys, and gives no id twice", async () => {
  const queue = new WorkerQueue(zk, newRoot());
  await queue.pause({ identifier: "Ann" });
  const put = (key: string) => queue.put(key, { key });
  const ids = [await put("waiting"), await put("cancelled")];
  await queue.cancel(ids[1]!);
  const { paused } = await stateOf(queue.path);
  const file = join(at.directory, "queue.json");
  expect(await menagerie("export", queue.path, file)).toMatchObject({ code: 0 });
  await zk.deleteAll(queue.path);
  expect(await menagerie("import", file)).toMatchObject({ code: 0 });
  expect(await put("waiting")).toBe(ids[0]);
  await expect(put("cancelled")).rejects.toMatchObject({ code: "JOB_CANCELLED", id: ids[1] });
  expect(await stateOf(queue.path)).toMatchObject({ paused, waiting: 1 });
  expect(ids).not.toContain(await put("new"));
});

test("keyed puts do not count as the progress of a queue", async () => {
  const queue = new WorkerQueue(zk, newRoot());
  await queue.cancel(await queue.put(1, { key: "a" }));
  await queue.put(2, { key: "b" });
  expect(removalsOf((await Source.of(zk).znode(`${queue.path}/entries`))!)).toBe(1);
});
