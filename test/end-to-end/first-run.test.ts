import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../src/client/index.ts";
import { Lock } from "../../src/recipes/index.ts";
import { EnsembleProcesses } from "../support/ensemble/ensemble.ts";
import { RunningProgram } from "../support/processes/running-program.ts";
import { REPOSITORY } from "../support/repository/root.ts";

test("three members keep a write and a lock through the loss of their leader, and a command reads the write", async () => {
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config: { maxSessionTimeout: "60000" },
  });
  const connectClient = async () => {
    const client = await connect(ensemble.connectString, { sessionTimeoutMs: 60_000 });
    onTestFinished(() => client.close());
    return client;
  };
  const holder = await connectClient();
  await holder.create("/kept", { data: "before" });
  const hold = await new Lock(holder, "/lock", { onSuspended: "keep" }).acquire();

  const { sid } = await ensemble.leader();
  await ensemble.kill(sid);
  await ensemble.leaderOtherThan(sid);

  const rival = await connectClient();
  const lock = new Lock(rival, "/lock");
  expect(await lock.tryAcquire()).toBeUndefined();
  await hold.release();
  expect((await lock.acquire()).fencingToken).toBeGreaterThan(hold.fencingToken);

  const program = [process.execPath, join(REPOSITORY, "dist/bin/menagerie.js")];
  const get = new RunningProgram([...program, "get", "/kept", "--server", ensemble.connectString]);
  expect([await get.exited, get.stdout.trim()]).toEqual([0, "before"]);
  await Promise.all([holder.close(), rival.close()]);
});
