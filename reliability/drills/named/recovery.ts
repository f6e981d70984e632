// Mistakes with files and directories that the safeguards of recovery must not turn into a loss or an outage.
import { join } from "node:path";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import {
  bootstrapFromSeeds,
  eventually,
  monitored,
  must,
  serveWithoutAcknowledgedWrites,
  useSeeds,
} from "../procedures.ts";
import { copyFiles, USUAL_DIRECTORY } from "../site/drill-server.ts";

async function correctWrongDataDir(op: Operator, order: "leader last" | "leader first"): Promise<void> {
  await op.restart(await op.leader());
  must(await op.write(280), "writing the real data");
  await op.pauseLoad();
  await op.stop();
  op.use("subject");
  for (const server of op.members) server.useDirectory("mistaken");
  await op.start();
  await op.rollingRestart((server) => server.useDirectory(USUAL_DIRECTORY), order);
}

/** Server 1 last took part in an election without a write. It returns when the others have written in the same epoch. */
async function returnWithPrefix(op: Operator, forgetEpoch: () => void): Promise<void> {
  await op.pauseLoad();
  await op.attempt((client) => op.awaitLogged(client));
  await op.stop();
  await op.start(1, 3);
  await op.stop();
  forgetEpoch();
  await op.start(2, 3);
  must(await op.write(100), "writing without server 1");
  op.resumeLoad();
  await op.stop(3);
  await op.start(1);
}

async function returnWithUnacknowledgedWrite(op: Operator): Promise<void> {
  await op.pauseLoad();
  const old = await op.failDuringWrite();
  const [replaced, ...intact] = op.ids.filter((id) => id !== old) as [number, ...number[]];
  op.server(replaced).empty();
  const hasBareMajorityServed = await op.start(replaced, ...intact.slice(0, (op.ids.length - 1) / 2));
  op.expect(!hasBareMajorityServed, "a bare majority with a new disk waits");
  // Of three voters, Menagerie needs the old leader.
  if (op.isApache || intact.length > 1) {
    await op.start(...intact);
    must(await op.write(100), "writing without the old leader");
  }
  op.resumeLoad();
  await op.start(old!);
  await op.wait(1000);
}

export const DRILLS: readonly Drill[] = [
  {
    name: "wrong-datadir",
    summary:
      "An ensemble is migrated with a wrong dataDir, comes up empty, and is corrected by a rolling restart.",
    product: "apache-3.9",
    run: (op) => correctWrongDataDir(op, "leader last"),
  },
  {
    name: "wrong-datadir-leader-first",
    summary: "The same, but the leader is corrected first.",
    isIdle: true,
    product: "apache-3.9",
    run: (op) => correctWrongDataDir(op, "leader first"),
  },
  {
    name: "wrong-datadir-own-files",
    summary: "The same without a migration, so that the real directories have Menagerie's extra files.",
    run: (op) => correctWrongDataDir(op, "leader last"),
  },
  {
    name: "prefix-after-older-copy",
    summary:
      "A member returns with a prefix of the data, after another member got an older copy of the files.",
    isQuick: true,
    isIdle: true,
    run: (op) => returnWithPrefix(op, () => op.server(3).replaceFiles(op.server(2).files)),
  },
  {
    name: "prefix-after-deleted-epochs",
    summary: "A member returns with a prefix of the data, after the epoch files of the others were deleted.",
    isIdle: true,
    run: (op) =>
      returnWithPrefix(op, () => {
        for (const server of op.servers(2, 3)) server.deleteFiles(/Epoch$/);
      }),
  },
  {
    name: "unacknowledged-write",
    summary:
      "The old leader returns with a write that only it has logged, after another member got a new disk.",
    isQuick: true,
    run: returnWithUnacknowledgedWrite,
  },
  {
    name: "unacknowledged-write-of-five",
    summary: "The same with five voters, three of which prove that no quorum had the write.",
    voters: 5,
    run: returnWithUnacknowledgedWrite,
  },
  {
    name: "foreign-voter",
    summary:
      "A voter starts with the files of another ensemble, and an intact member is restarted three times.",
    needsIdleMachine: true,
    async run(op) {
      await op.restart(3);
      must(await op.write(100), "writing in the second epoch");
      await op.restart(1, () => op.giveForeignFiles(1));
      for (let round = 0; round < 3; round++) {
        await op.stop(3);
        await op.wait(1500);
        if (!(await op.start(3))) break;
      }
    },
  },
  {
    name: "foreign-files-of-apache",
    summary: "A voter starts with a younger ensemble's files, which lack Menagerie's extra ones.",
    async run(op) {
      await op.restart(1, async (server) => {
        await op.giveForeignFiles(1, 1, { isYounger: true });
        server.deleteFiles(/^safety\./);
      });
      await op.write();
      if (!op.isApache)
        op.expect(
          (await monitored(op.server(1), "set_aside_doubtful")) === 1,
          "server 1 joins and reports its txns",
        );
    },
  },
  {
    name: "new-disk-without-third-voter",
    summary: "A leader that has just served needs a member with a new disk while the third voter is down.",
    async run(op) {
      await op.kill(1, 2);
      op.server(1).empty();
      op.expect(await op.start(1), "the two serve");
    },
  },
  {
    name: "new-disk-without-holder",
    summary:
      "After a power failure one member has a new disk, and the only holder of some writes starts last.",
    async run(op) {
      await op.stop(2);
      must(await op.write(), "writing without server 2");
      await op.kill();
      op.server(3).empty();
      op.expect(!(await op.start(2, 3)), "the two wait for server 1");
      op.expect(await op.start(1), "all serve once server 1 runs");
    },
  },
  {
    name: "foreign-observer",
    summary: "An observer starts with the files of a test ensemble that has held more elections.",
    observers: 1,
    async run(op) {
      await op.restart(4, () => op.giveForeignFiles(4, 4));
      await op.write();
    },
  },
  {
    name: "lost-writes-return",
    summary: "A majority serves without acknowledged writes, and the only member that has them returns.",
    config: { "admin.enableServer": true },
    async run(op) {
      await serveWithoutAcknowledgedWrites(op);
      await op.start(1);
      if (op.isApache) return;
      const server = op.server(2);
      const get = async (path: string): Promise<string> =>
        (await fetch(`http://${server.host}:${server.ports.admin}/${path}`)).text();
      const addresses = op.members.map(({ address }) => address).join();
      const admin = op.members.map(({ host, ports }) => `http://${host}:${ports.admin}/commands`).join();
      const interfaces = {
        "/health/ready": await get("health/ready"),
        srvr: await server.poll("srvr", 10_000),
        mntr: await server.poll("mntr", 10_000),
        doctor: (await op.programs.menagerie(["doctor", addresses, "--admin", admin])).text,
      };
      for (const [name, text] of Object.entries(interfaces)) {
        op.note(`${name}: ${text}`);
        op.expect(/halt/i.test(text), `${name} names the halt`);
      }
    },
  },
  {
    name: "staging-copy",
    summary:
      "A member's directory is copied to a staging machine, which starts while the original is stopped.",
    reconfig: true,
    startsStopped: true,
    config: { quorumListenOnAllIPs: true },
    async run(op) {
      await bootstrapFromSeeds(op);
      const original = op.server((await op.followers()).at(-1)!);
      const staging = [await op.site.add(11, 1), await op.site.add(12, 2), await op.site.add(13, 3)];
      for (const server of staging) {
        server.isMember = false;
        server.listServers(staging.map((each) => each.fullLine()));
      }
      if (!op.isApache) useSeeds(staging, join(op.site.settings.directory, "login"));
      await op.stop(original.id);
      const copy = staging[original.id - 1]!;
      copyFiles(original.dataDir, copy.dataDir);
      const leader = op.server(await op.leader());
      must(
        await eventually(op, async () => (await monitored(leader, "synced_followers")) === 1),
        "missing the original",
      );
      await op.start(copy.id);
      op.measure("followers while the original is stopped", await monitored(leader, "synced_followers"));
      await op.start(original.id);
    },
  },
];
