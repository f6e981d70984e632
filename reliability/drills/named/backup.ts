// The procedures of docs/guides/backup.md. Apache has only its `snapshot` and `restore` commands.
import { join } from "node:path";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { accessTo, createAdministrator, LOGIN, must } from "../procedures.ts";
import type { DrillServer } from "../site/drill-server.ts";

const ADMIN_SERVER = { "admin.enableServer": true, "admin.rateLimiterIntervalInMS": 1 };

async function command({ host, ports }: DrillServer, name: string, body?: Buffer): Promise<Buffer> {
  const response = await fetch(`http://${host}:${ports.admin}/commands/${name}`, {
    headers: { authorization: `digest ${LOGIN}`, "content-type": "application/octet-stream" },
    ...(body === undefined ? {} : { method: "POST", body }),
  });
  must(response.ok, `${name} (${response.status})`);
  return Buffer.from(await response.arrayBuffer());
}

/** Takes a backup at rest, loses all data, and starts an empty ensemble for `restore`. */
async function loseEverything(
  op: Operator,
  backUp: () => Promise<unknown>,
  restore: () => Promise<unknown>,
): Promise<void> {
  await createAdministrator(op);
  await op.pauseLoad();
  await backUp();
  await op.kill();
  op.stepIn("the service");
  for (const server of op.members) server.empty();
  await restore();
}

async function restoreByCommands(op: Operator): Promise<void> {
  let snapshot: Buffer | undefined;
  const backUp = async (): Promise<void> => {
    snapshot = await command(op.server(await op.leader()), "snapshot?streaming=true");
  };
  await loseEverything(op, backUp, async () => {
    await op.start();
    await createAdministrator(op);
    // Apache restores only the member that receives the command.
    for (const id of op.isApache ? op.ids : [await op.leader()])
      await command(op.server(id), "restore", snapshot);
    await op.settle();
  });
}

const backUp = (op: Operator) => () =>
  op.programs.mustRun("backup", "backups", ...accessTo(op), "--admin", "8080");

export const DRILLS: readonly Drill[] = [
  {
    name: "snapshot-and-restore",
    summary: "All data is lost, and a new ensemble is filled with the `restore` admin command.",
    config: ADMIN_SERVER,
    run: restoreByCommands,
  },
  {
    name: "restore-into-ensemble",
    summary: "All data is lost, and a backup is restored into a new ensemble.",
    config: ADMIN_SERVER,
    async run(op) {
      if (op.isApache) return restoreByCommands(op);
      await loseEverything(op, backUp(op), async () => {
        await op.start();
        await createAdministrator(op);
        await op.programs.mustRun("restore", "backups", "--yes", ...accessTo(op), "--admin", "8080");
      });
    },
  },
  {
    name: "restore-into-directories",
    summary: "All data is lost, and a backup is restored into a directory that every member gets.",
    needsIdleMachine: true,
    config: ADMIN_SERVER,
    async run(op) {
      const restored = join(op.site.settings.directory, "restored");
      const copy = async (): Promise<string> => op.saveFiles(await op.leader(), "restored/version-2");
      await loseEverything(op, op.isApache ? copy : backUp(op), async () => {
        // The copy of Apache's files keeps the sessions. Those that a restore ends on purpose would count as lost.
        if (!op.isApache)
          await op.programs.mustRun("restore", "backups", "--data-dir", restored, "--keep-sessions");
        for (const server of op.members) server.replaceFiles(join(restored, "version-2"));
        await op.start();
      });
    },
  },
];
