import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { until } from "../../support/until.ts";
import { peers } from "../support/peers.ts";

const PROGRAM = join(import.meta.dirname, "peers/LatchUnderLoad.java");
/** The limits are generous so that a busy machine does not affect the result. */
const config = { syncLimit: 40, initLimit: 40 };
const ours = { kind: "menagerie", config: { "leaderChange.holdTime": "20s" } } as const;

it("Curator on our follower does not notice that one Apache leader replaces another", async () => {
  await using ensemble = await EnsembleProcesses.start(
    { members: [ours, "apache-3.9", "apache-3.9"], config, links: "proxied" },
    3,
  );
  const flags = ["-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"];
  const java = spawn("java", [...flags, "-cp", peers().javaPrograms39, PROGRAM, ensemble.member(1).address], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  onTestFinished(() => void java.kill("SIGKILL"));
  const lines: string[] = [];
  createInterface({ input: java.stdout }).on("line", (line) => lines.push(line));
  await until("the load runs", () => lines.includes("loaded"), 90_000);

  // Our follower misses the last txns, so the other Apache server wins, and sends them in its DIFF.
  ensemble.link(1, 3).silence(3);
  const direct = await connect(ensemble.member(2).address, { sessionTimeoutMs: 30_000 });
  await direct.create("/unseen");
  await direct.close();
  await ensemble.kill(3);
  ensemble.link(1, 3).cut();
  expect((await ensemble.leaderOtherThan(3)).sid).toBe(2);
  await ensemble.awaitServing([1, 2]);

  java.stdin.write("\n");
  await until("the report is complete", () => lines.length >= 6, 60_000);
  expect(lines).toEqual([
    "loaded",
    "answered true",
    "states [CONNECTED]",
    "leads true",
    "failures 0",
    "missed events 0",
  ]);
  expect(ensemble.member(1).log()).toMatch(/kept \d+ client connections/);

  // Apache's leader accepts the txn that records the move of a session.
  const first = await connect(ensemble.member(2).address, { sessionTimeoutMs: 30_000 });
  const { session } = first;
  await first.close({ session: "keep" });
  await using moved = await connect(ensemble.member(1).address, { session: session! });
  await moved.sync("/");
  const before = await ensemble.member(1).zxid();
  await moved.close({ session: "keep" });
  await using again = await connect(ensemble.member(1).address, { session: session! });
  await again.sync("/");
  expect(await ensemble.member(1).zxid()).toBe(before + 1n);
});
