import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { range } from "../../support/data/storage.ts";
import { runHistoricalCommand } from "../../support/history/run-command.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

test("on a terminal, history shows the newest 100 changes and says so", async () => {
  onTestFinished(stopInProcessServers);
  const { port, dataDir } = await startInProcessServer({ preAllocSize: "64", forceSync: "no" });
  await using zk = await connect(`127.0.0.1:${port}`);
  await zk.create("/a");
  await Promise.all(range(1, 110).map((at) => zk.set("/a", `${at}`)));
  const { isTTY } = process.stdout;
  onTestFinished(() => void (process.stdout.isTTY = isTTY));
  process.stdout.isTTY = true;
  const { out, err } = await runHistoricalCommand(`history /a --data-dir ${dataDir}`);
  expect(out.match(/setData/g)).toHaveLength(100);
  expect(err).toContain("the newest 100 changes");
});
