// The procedures of docs/guides/maintenance.md, and the routine tasks of Apache's administrator's guide.
import { mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { snapshotNames } from "../../../src/storage/directory/file-names.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { accessTo, createAdministrator, must } from "../procedures.ts";
import type { DrillServer } from "../site/drill-server.ts";

const FREQUENT_SNAPSHOTS = { snapCount: 40, "snapshot.minInterval": 0 };

const snapshotCount = ({ files }: DrillServer): number => snapshotNames(readdirSync(files)).length;

async function writeUntilSnapshots(op: Operator, server: DrillServer, count: number): Promise<void> {
  for (let round = 0; round < 100 && snapshotCount(server) < count; round++) await op.write(40);
  must(snapshotCount(server) >= count, "taking snapshots");
}

export const DRILLS: readonly Drill[] = [
  {
    name: "restart-standalone",
    summary: "A standalone server is stopped and started, and then killed and started.",
    needsIdleMachine: true,
    voters: 1,
    async run(op) {
      await op.restart(1);
      await op.write();
      await op.kill();
      await op.start();
    },
  },
  {
    name: "rolling-restart",
    summary: "The members and an observer are restarted one at a time, with the leader last.",
    observers: 1,
    run: (op) => op.rollingRestart(),
  },
  {
    name: "rolling-restart-leader-first",
    summary: "Five voters are restarted one at a time, with the leader first.",
    needsIdleMachine: true,
    voters: 5,
    run: (op) => op.rollingRestart(undefined, "leader first"),
  },
  {
    name: "transfer-leadership",
    summary: "The leader gives up its role: by a transfer on Menagerie, and by a restart on Apache.",
    async run(op) {
      await createAdministrator(op);
      if (op.isApache) await op.restart(3);
      else await op.programs.mustRun("leader", "transfer", "2", ...accessTo(op), "--admin", "8080");
      op.expect((await op.leader()) === 2, "the successor leads");
      op.measure(
        "clients disconnected",
        op.groups.reduce((sum, group) => sum + group.disconnected, 0),
      );
    },
    config: { "admin.enableServer": true },
  },
  {
    name: "supervised-crashes",
    summary: "The leader is killed twice, and a supervisor restarts it at once.",
    async run(op) {
      for (let round = 0; round < 2; round++) {
        const leader = await op.leader();
        await op.kill(leader);
        await op.start(leader);
        await op.write();
      }
    },
  },
  {
    name: "power-failure",
    summary: "All members are killed during a write, and start again.",
    needsIdleMachine: true,
    async run(op) {
      await op.failDuringWrite();
      await op.start();
    },
  },
  {
    name: "purge",
    summary: "Old files are purged on running members while one is off. It returns, and all are restarted.",
    needsIdleMachine: true,
    config: FREQUENT_SNAPSHOTS,
    async run(op) {
      await op.stop(1);
      for (const server of op.servers(2, 3)) {
        await writeUntilSnapshots(op, server, 8);
        const before = snapshotCount(server);
        if (op.isApache)
          await op.programs.apache("server.PurgeTxnLog", [server.dataDir, server.dataDir, "-n", "3"]);
        else await op.programs.mustRun("purge", server.dataDir, "-n", "3");
        must(snapshotCount(server) < before, "the purge");
      }
      await op.start(1);
      await op.kill();
      await op.start();
    },
  },
  {
    name: "autopurge",
    summary: "Autopurge is enabled by a rolling restart, and all members are then killed and started.",
    needsIdleMachine: true,
    config: { ...FREQUENT_SNAPSHOTS, "autopurge.purgeInterval": 0 },
    async run(op) {
      await writeUntilSnapshots(op, op.server(3), 8);
      await op.rollingRestart((server) => server.configure({ "autopurge.purgeInterval": 1 }));
      await op.kill();
      await op.start();
    },
  },
  {
    name: "separate-log-directory",
    summary: "The transaction logs are moved to a dataLogDir by a rolling restart.",
    run: (op) =>
      op.rollingRestart((server) => {
        const dataLogDir = join(server.disk, "logs");
        mkdirSync(join(dataLogDir, "version-2"), { recursive: true });
        for (const name of readdirSync(server.files).filter((each) => each.startsWith("log.")))
          renameSync(join(server.files, name), join(dataLogDir, "version-2", name));
        server.configure({ dataLogDir });
      }),
  },
  {
    name: "compress-snapshots",
    summary:
      "Snapshot compression is enabled by a rolling restart, and all members are then killed and started.",
    needsIdleMachine: true,
    config: FREQUENT_SNAPSHOTS,
    async run(op) {
      await op.rollingRestart((server) => server.configure({ "snapshot.compression.method": "gz" }));
      await op.write(100);
      await op.kill();
      await op.start();
    },
  },
  {
    name: "no-autocreate",
    summary:
      "With db.autocreate=false, an ensemble is initialised by marker files, and a member later loses its disk.",
    properties: { "zookeeper.db.autocreate": "false" },
    startsStopped: true,
    async run(op) {
      for (const { dataDir } of op.members) writeFileSync(join(dataDir, "initialize"), "");
      await op.start();
      await op.startClients();
      await op.restart((await op.followers())[0]!, (server) => server.empty());
    },
  },
  {
    name: "failing-deleteall",
    summary: "`deleteall /` is run by mistake in the shell, where it must fail.",
    voters: 1,
    async run(op) {
      const { code } = await op.programs.zkCli(op.server(1).address, "deleteall", "/");
      op.note(`deleteall exited with ${code}`);
    },
  },
];
