import { prepareTree } from "./bench-tree.ts";
import { runConnectClose } from "./connect-close.ts";
import { runFailover } from "./failover.ts";
import { runGreedy } from "./greedy.ts";
import { Herd } from "./herd.ts";
import type { JobResult, LoadJob, LoadReply } from "./jobs.ts";
import { verifyTree } from "./populate.ts";
import { beginThroughput, runThroughput } from "./throughput.ts";
import { runWatchers } from "./watchers.ts";

/** The load process. It runs one job at a time for its parent and replies to each with one message. */

const herd = new Herd();
let endThroughput: (() => Promise<JobResult>) | undefined;

async function run(job: LoadJob): Promise<JobResult> {
  switch (job.kind) {
    case "throughput":
      return runThroughput(job);
    case "begin":
      endThroughput = await beginThroughput(job.job);
      return undefined;
    case "end":
      return endThroughput!();
    case "growHerd":
      await herd.grow(job);
      return undefined;
    case "reconnectHerd":
      await herd.reconnect();
      return undefined;
    case "pingHerd":
      await herd.pingAll();
      return undefined;
    case "greedy":
      return runGreedy(job);
    case "watchers":
      return runWatchers(job);
    case "connect":
      return runConnectClose(job);
    case "failover":
      return runFailover(job);
    case "prepare":
      await prepareTree(job);
      return undefined;
    case "verifyTree":
      await verifyTree(job);
      return undefined;
  }
}

process.on("message", (job: LoadJob) => {
  const answer = (reply: LoadReply): void => {
    process.send?.(reply);
  };
  run(job).then(
    (result) => answer({ ok: true, result }),
    (error: Error) => answer({ ok: false, error: error.message }),
  );
});
process.on("disconnect", () => process.exit(0));
