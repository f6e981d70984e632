// Full disks, clean-up jobs and signals.
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Drill } from "../drill.ts";
import type { DrillServer } from "../site/drill-server.ts";
import { within } from "../site/service.ts";

/** What `ls -t log.* | tail -n +4 | xargs rm` does, for logs and for snapshots. */
function keepNewestThree({ files }: DrillServer): void {
  for (const prefix of ["log.", "snapshot."]) {
    const paths = readdirSync(files)
      .filter((name) => name.startsWith(prefix))
      .map((name) => join(files, name));
    for (const path of paths.sort((a, b) => statSync(a).mtimeMs - statSync(b).mtimeMs).slice(0, -3))
      rmSync(path);
  }
}

function fullDiskDrill(name: string, voters: number): Drill {
  return {
    name,
    summary: `Old files fill the disks of ${voters} server(s), which are then started with autopurge.`,
    needsIdleMachine: true,
    voters,
    config: { snapCount: 100 },
    async run(op) {
      for (let round = 0; round < 12; round++) await op.write(100, Buffer.alloc(200));
      await op.pauseLoad();
      await op.stop();
      for (const server of op.members) {
        op.hazards.fillDisk(server.id);
        server.configure({ "autopurge.purgeInterval": 1 });
      }
      const isServing = (await op.start()) && (await op.write());
      op.measure("starts that failed", isServing ? 0 : 1);
      op.expect(isServing, "the purge makes room for the start");
    },
  };
}

export const DRILLS: readonly Drill[] = [
  fullDiskDrill("start-on-full-disk", 1),
  fullDiskDrill("ensemble-starts-on-full-disks", 3),
  {
    name: "clean-up-job-during-burst",
    summary: "A job keeps three logs and three snapshots during a burst of small writes to a larger tree.",
    voters: 1,
    config: { snapCount: 200, "snapshot.minInterval": 60_000 },
    async run(op) {
      await op.write(3, Buffer.alloc(900_000));
      for (let round = 0; round < 15; round++) await op.write(100);
      await op.pauseLoad();
      await op.restart(1, keepNewestThree);
    },
  },
  {
    name: "clean-up-job-after-restarts",
    summary: "A standalone server crashes five times, and a job keeps three logs and three snapshots.",
    needsIdleMachine: true,
    voters: 1,
    async run(op) {
      await op.pauseLoad();
      for (let crashes = 0; crashes < 5; crashes++) {
        await op.kill();
        keepNewestThree(op.server(1));
        if (!(await op.start())) return;
        await op.write();
        await op.awaitSessions();
      }
    },
  },
  {
    name: "clean-up-job-after-ensemble-restarts",
    summary:
      "An ensemble is restarted five times, and a job keeps three logs and three snapshots on each server.",
    needsIdleMachine: true,
    async run(op) {
      await op.pauseLoad();
      for (let restarts = 0; restarts < 5; restarts++) {
        await op.stop();
        for (const server of op.members) keepNewestThree(server);
        if (!(await op.start())) return;
        await op.write();
        await op.awaitSessions();
      }
    },
  },
  {
    name: "hangup-and-quit-under-nohup",
    summary: "A server that runs under nohup gets SIGHUP and SIGQUIT.",
    voters: 1,
    async run(op) {
      const server = op.server(1);
      await op.restart(1, () => {
        server.wrapper = ["nohup"];
      });
      op.expect(server.log().includes("binding to port"), "test harnesses find their line in the log");
      for (const signal of ["SIGHUP", "SIGQUIT"]) process.kill(server.pid, signal);
      const hasReported = () => /Full thread dump|diagnostic report/.test(server.log());
      await within(op.site.settings.deadlineMs, () => hasReported() || !server.isRunning);
      op.expect(hasReported(), "SIGQUIT logs a report");
      await op.write();
      op.measure("servers that have exited", server.isRunning ? 0 : 1);
    },
  },
];
