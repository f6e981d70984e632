// What record-outcomes.ts has saved of 0.12.0.
import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { WorkerQueue } from "../../src/recipes/index.ts";
import { nodeClock } from "../../src/server/node-ports.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { OWNER, PASSWORD } from "../support/release/stored-data.ts";
import { replace } from "../support/replace.ts";

const TOOLS = join(import.meta.dirname, "../golden/vectors/releases/0.12.0/tools");
const { ids, fullId, deletion } = JSON.parse(readFileSync(join(TOOLS, "outcomes.json"), "utf8"));

function recordedDataDir(): string {
  const dataDir = directoryWith();
  cpSync(join(TOOLS, "outcomes"), join(dataDir, "version-2"), { recursive: true });
  return dataDir;
}

const start = (dataDir = recordedDataDir()) => startTestServer({ storage: "disk", dataDir });

const runAs = (user: string, { connectString }: { connectString: string }, line: string) =>
  runMenagerie([...line.split(" "), "--server", connectString], {
    variables: { MENAGERIE_AUTH: `${user}:${PASSWORD}` },
  });

it("safety.newest refuses a start without the log that it names", async () => {
  const dataDir = recordedDataDir();
  const files = join(dataDir, "version-2");
  for (const name of readdirSync(files)) if (name.startsWith("log.")) rmSync(join(files, name));
  await expect(start(dataDir)).rejects.toThrow("safety.newest");
});

it("a rule with history= admits its client, and no other", async () => {
  await using server = await start();
  const read = (user: string) => runAs(user, server, "history /team --json");
  expect(await read("bob")).toMatchObject({ code: 0, out: expect.stringContaining('"path":"/team"') });
  expect(await read("eve")).toMatchObject({ code: 1, out: "" });
});

it("queues keep the outcomes of their jobs", async () => {
  await using server = await start();
  const zk = await server.connect(OWNER);
  // A key expires ten minutes after its job has gone, so the server returns to the time of the recording.
  const { ctime } = (await zk.exists("/jobs"))!;
  const { now } = nodeClock;
  replace(nodeClock, "now", () => ({ ...now(), wallMs: ctime }));
  const queue = new WorkerQueue<string>(zk, "/jobs");
  expect(await queue.find(ids.retried)).toMatchObject({ state: "waiting", value: "retried" });
  expect(await queue.find({ key: "replaced" })).toMatchObject({ id: ids.replacement, value: "replacement" });
  for (const [path, id] of [
    ["/jobs", ids.cancelled],
    ["/full/jobs", fullId],
  ]) {
    const queue = new WorkerQueue<string>(zk, path);
    expect(await queue.find({ key: "cancelled" })).toEqual({ id, state: "cancelled" });
  }
  await expect(queue.put("again", { key: "cancelled" })).rejects.toMatchObject({ code: "JOB_CANCELLED" });
});

it("the reserve is no pause, and a pause without a name is one", async () => {
  await using server = await start();
  const zk = await server.connect(OWNER);
  expect((await zk.getText("/jobs/taken")).value).toBe(" ".repeat(31));
  const pauseOf = async (path: string) =>
    JSON.parse((await runAs("ann", server, `apps ${path} --json`)).out).applications[0].paused;
  expect([await pauseOf("/jobs"), await pauseOf("/full/jobs")]).toMatchObject([
    null,
    { pausedBy: "an unknown client (a full quota)" },
  ]);
});

it("the undo of one txn of a stopped deletion restores all of it", async () => {
  await using server = await start();
  const zk = await server.connect(OWNER);
  const count = async () => (await zk.children("/stopped")).children.length;
  expect(await count()).toBeLessThanOrEqual(14);
  expect(await runAs("ann", server, `undo 0x${deletion.toString(16)} --yes`)).toMatchObject({ code: 0 });
  expect(await count()).toBe(20);
});
