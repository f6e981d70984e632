// The procedures of docs/guides/recovery.md. On Apache they follow its administrator's guide, or copy files by hand.
import { readdirSync, renameSync, statSync, truncateSync } from "node:fs";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import {
  configFiles,
  damage,
  keepHistoryOf,
  must,
  newestLog,
  newestSnapshot,
  restartDamaged,
  serveWithoutAcknowledgedWrites,
} from "../procedures.ts";
import { BASELINE } from "../products.ts";

async function logToolkit(op: Operator, ...args: string[]): Promise<void> {
  if (op.isApache)
    must((await op.programs.apache("server.persistence.TxnLogToolkit", args)).code === 0, "the toolkit");
  else await op.programs.mustRun("toolkit", "zkTxnLogToolkit", ...args);
}

/** A copy of Apache's files keeps the sessions. Those that `recover` ends on purpose would count as lost. */
const KEEP_SESSIONS = "--keep-sessions";

export const DRILLS: readonly Drill[] = [
  {
    name: "damaged-log",
    summary: "A bit flips in the log of a follower.",
    run: (op) => restartDamaged(op, (server) => damage(newestLog(server))),
  },
  {
    name: "damaged-snapshot",
    summary: "The newest snapshot of a follower is cut short.",
    config: { snapCount: 40, "snapshot.minInterval": 0 },
    run: (op) =>
      restartDamaged(op, (server) =>
        truncateSync(newestSnapshot(server), statSync(newestSnapshot(server)).size >> 1),
      ),
  },
  {
    name: "delete-and-resync",
    summary: "The files of each member in turn are deleted, and it copies the data of the others.",
    run: (op) => op.rollingRestart((server) => server.empty()),
  },
  {
    name: "replace-failed-disk",
    summary: "The leader's disk fails, and is replaced while the others serve.",
    async run(op) {
      await op.kill(3);
      await op.write();
      op.server(3).empty();
      if (!op.isApache)
        await op.programs.mustRun("recover", ...configFiles(op, 3), "--discard", "3", "--yes");
      await op.start(3);
    },
  },
  {
    name: "choose-between-histories",
    summary:
      "After a majority has served without acknowledged writes, the operator keeps the member that has them.",
    needsIdleMachine: true,
    async run(op) {
      await serveWithoutAcknowledgedWrites(op);
      await op.awaitSessions();
      op.stepIn("the service");
      await op.stop();
      await keepHistoryOf(op, 1, KEEP_SESSIONS);
      await op.start();
    },
  },
  {
    name: "return-to-set-aside-txns",
    summary:
      "An Apache leader that lacks acknowledged writes truncates the member that has them, which gets them back.",
    needsIdleMachine: true,
    async run(op) {
      op.use(BASELINE, 2, 3);
      await serveWithoutAcknowledgedWrites(op);
      // With its commit record, the member would stay out instead.
      op.server(1).deleteFiles(/^safety\./);
      await op.start(1);
      op.stepIn("the service");
      await op.stop();
      op.use("subject");
      if (!op.isApache) {
        const setAside = readdirSync(op.server(1).files).flatMap(
          (name) => /^dropped\.[^.]+/.exec(name) ?? [],
        );
        must(setAside.length > 0, "setting txns aside");
        await keepHistoryOf(op, 1, KEEP_SESSIONS, "--from", setAside.sort()[0]!);
      }
      await op.start();
      const served = await op.withClient(1, (client) => client.children("/"));
      op.expect(
        [...op.ledger.acknowledged].every((name) => served.children.includes(name)),
        "all writes are back",
      );
    },
  },
  {
    name: "permanent-loss-of-quorum",
    summary: "Two of three machines are lost for good, and the survivor continues alone.",
    needsIdleMachine: true,
    async run(op) {
      await op.kill(1, 2);
      op.stepIn("the service");
      await op.stop(3);
      for (const server of op.servers(1, 2)) server.isMember = false;
      if (op.isApache) op.listServers(3, []);
      else await keepHistoryOf(op, 3, KEEP_SESSIONS, "--force-new-cluster");
      await op.start(3);
    },
  },
  {
    name: "restore-copied-directory",
    summary: "All members lose their files, and are restored from a copy of one directory.",
    needsIdleMachine: true,
    async run(op) {
      await op.pauseLoad();
      await op.stop();
      const copy = op.saveFiles(3);
      op.stepIn("the service");
      for (const server of op.members) server.empty();
      op.server(1).replaceFiles(copy);
      await keepHistoryOf(op, 1, KEEP_SESSIONS);
      await op.start();
    },
  },
  {
    name: "roll-back-all-members",
    summary:
      "All members return to copies of their own files, as after a rollback of their virtual machines.",
    needsIdleMachine: true,
    async run(op) {
      await op.stop();
      const copies = op.ids.map((id) => op.saveFiles(id));
      await op.start();
      await op.write();
      await op.awaitSessions();
      await op.stop();
      for (const [index, server] of op.members.entries()) server.replaceFiles(copies[index]!);
      await op.start();
    },
  },
  {
    name: "repair-standalone",
    summary:
      "A write near the end of a standalone server's log is damaged, and the log is cut off before it.",
    needsIdleMachine: true,
    voters: 1,
    async run(op) {
      await op.pauseLoad();
      let lastIntact = 0;
      await op.withClient(1, async (client) => {
        await op.ledger.write(client, "scripted");
        lastIntact = client.lastZxid;
        await op.ledger.write(client, "scripted");
        await client.create("/after-the-damage");
      });
      await op.stop();
      const log = newestLog(op.server(1));
      if (op.isApache) await logToolkit(op, "-c", "-z", `0x${lastIntact.toString(16)}`, log);
      damage(log, "last");
      op.stepIn("the service");
      if (op.isApache) renameSync(`${log}.chopped${lastIntact}`, log);
      else await keepHistoryOf(op, 1, KEEP_SESSIONS);
      await op.start();
    },
  },
  {
    name: "replace-checksums",
    summary: "A damaged log of a standalone server gets new checksums from the log toolkit.",
    needsIdleMachine: true,
    voters: 1,
    config: { "digest.enabled": false },
    async run(op) {
      await op.stop();
      const log = newestLog(op.server(1));
      damage(log);
      op.stepIn("the service");
      await logToolkit(op, "-r", "-y", log);
      renameSync(`${log}.fixed`, log);
      await op.start();
    },
  },
];
