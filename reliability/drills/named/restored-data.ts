// Restores, trial runs and purges after which no member has a reason to stay out, halt or exit.
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { COMMIT_RECORDED_MS, eventually, monitored, must } from "../procedures.ts";
import { BASELINE } from "../products.ts";

async function healthCheck(op: Operator, id: number): Promise<void> {
  await op.withClient(id, (client) => client.children("/").then(() => client.close()));
}

async function expectNoDoubt(op: Operator): Promise<void> {
  for (const server of op.isApache ? [] : op.members)
    op.expect(
      (await monitored(server, "set_aside_doubtful")) === 0,
      `server ${server.id} serves without doubtful txns`,
    );
}

/** Leaves all members stopped: server 1 with the data, and the others with the sessions of a new installation. */
async function restoreIntoInstallation(op: Operator): Promise<void> {
  await op.restart(await op.leader());
  await op.pauseLoad();
  must(await op.attempt((client) => op.awaitLogged(client)), "writing in the second epoch");
  await op.kill();
  const copy = op.saveFiles(1);
  for (const server of op.members) server.empty();
  must(await op.start(), "starting the installation");
  await healthCheck(op, 1);
  await op.kill();
  op.server(1).replaceFiles(copy);
}

/** Runs servers standalone, and configures them as members again. */
async function tryStandalone(
  op: Operator,
  ids: number[],
  trial: (id: number) => Promise<unknown>,
): Promise<void> {
  for (const id of ids) {
    op.listServers(id, []);
    op.server(id).launch();
    must(
      await eventually(op, async () => (await op.server(id).mode()) === "standalone"),
      "the standalone start",
    );
    await trial(id);
    await op.stop(id);
    op.listServers(id);
  }
}

export const DRILLS: readonly Drill[] = [
  {
    name: "restore-into-installation",
    summary: "One member of a new ensemble that has seen a health check gets the old data, and starts first.",
    isIdle: true,
    async run(op) {
      await restoreIntoInstallation(op);
      await op.start(1, 2);
      await op.start(3);
      op.resumeLoad();
      await expectNoDoubt(op);
    },
  },
  {
    name: "restore-into-serving-installation",
    summary: "The same, but the member with the data starts last.",
    isIdle: true,
    async run(op) {
      await restoreIntoInstallation(op);
      await op.start(2, 3);
      await healthCheck(op, 2);
      await op.start();
      await expectNoDoubt(op);
    },
  },
  {
    name: "restore-volumes",
    summary:
      "All members are restored from volumes that differ by health checks, and the newest ones start last.",
    observers: 1,
    isIdle: true,
    async run(op) {
      await op.pauseLoad();
      must(await op.attempt((client) => op.awaitLogged(client)), "the last write");
      const volumes = new Map<number, string>();
      for (const id of op.ids) {
        await healthCheck(op, id);
        await op.wait(COMMIT_RECORDED_MS);
        volumes.set(id, op.saveFiles(id));
      }
      await op.kill();
      for (const [id, volume] of volumes) op.server(id).replaceFiles(volume);
      await op.start(1, 2);
      op.resumeLoad();
      await op.start();
      await expectNoDoubt(op);
    },
  },
  {
    name: "member-after-standalone-trial",
    summary: "A server is checked standalone, and then joins two that have started without it.",
    startsStopped: true,
    async run(op) {
      await tryStandalone(op, [1], (id) => healthCheck(op, id));
      await op.start(2, 3);
      await op.start(1);
      await op.startClients();
      await expectNoDoubt(op);
    },
  },
  {
    name: "migrate-after-standalone-trials",
    summary: "An Apache ensemble is migrated whose members have each created the same znode standalone.",
    product: BASELINE,
    startsStopped: true,
    async run(op) {
      await tryStandalone(op, op.ids, (id) =>
        op.withClient(id, (client) => client.create("/trial").then(() => client.close())),
      );
      await op.start();
      await op.startClients();
      await op.rollingRestart(({ id }) => op.use("subject", id));
      await op.write();
    },
  },
  {
    name: "purge-during-snapshot-sync",
    summary: "A follower purges many old files at its start, while it installs the leader's snapshot.",
    config: { preAllocSize: 64 },
    properties: { "zookeeper.commitLogCount": "500", "zookeeper.snapshotSizeFactor": "-1" },
    async run(op) {
      await op.restart(1, (server) => server.configure({ snapCount: 10 }));
      await op.withClient(1, async (client) => {
        for (let round = 0; round < 150; round++)
          await Promise.all(Array.from({ length: 10 }, () => client.set("/", "")));
      });
      await op.restart(1, (server) => {
        server.configure({ snapCount: undefined });
        return op.write(600);
      });
      op.measure("exits", Number(!op.server(1).isRunning));
      op.expect(op.server(1).log().includes("sends SNAP"), "the follower has installed a snapshot");
    },
  },
];
