import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { until } from "../../support/until.ts";
import { peers } from "../support/peers.ts";
import { menagerie, scratch } from "./backup-world.ts";

const PEERS = join(import.meta.dirname, "peers");
const DEADLINE_MS = 90_000;

/** An application with a lock of its own. `acquire` resolves with the fencing token. */
interface Application {
  acquire(): Promise<number>;
  release(): Promise<unknown>;
  expiries(): number;
}

function peer(command: readonly string[]): Application {
  const program = new RunningProgram(command, { env: { ...process.env, PYTHONPATH: peers().pythonPath } });
  let count = 0;
  const call = async (line: string): Promise<number> => {
    program.child.stdin.write(`${line}\n`);
    return Number((await program.prints(new RegExp(`^done ${count++} (\\d+)\\n`, "m"), "stdout"))[1]);
  };
  return {
    acquire: () => call("acquire"),
    release: () => call("release"),
    expiries: () => program.stdout.match(/^expired$/gm)?.length ?? 0,
  };
}

async function ours(address: string): Promise<Application> {
  // With "wait", only the servers' answer can end the session.
  const zk = await connect(address, { sessionTimeoutMs: 30_000, afterRollback: "wait" });
  onTestFinished(() => zk.close({ session: "keep" }));
  let expiries = 0;
  zk.on("state", (state) => void (expiries += Number(state === "expired")));
  let hold: Awaited<ReturnType<Lock["acquire"]>>;
  return {
    async acquire() {
      hold = await new Lock(zk, "/ours").acquire();
      return hold.fencingToken;
    },
    release: () => hold.release(),
    expiries: () => expiries,
  };
}

it("Curator, kazoo and our recipes recover from a restore of locks that they have released", async () => {
  const ports = [await freePort(), await freePort(), await freePort()];
  await using ensemble = await EnsembleProcesses.start({
    members: ports.map((port) => ({ kind: "menagerie", config: { "admin.serverPort": port } })),
    config: { "admin.enableServer": true, "admin.serverAddress": "127.0.0.1", "admin.admitAllCallers": true },
  });
  const { connectString } = ensemble;
  const admin = ["--admin", ports.map((port) => `127.0.0.1:${port}`).join()];
  const backups = join(scratch(), "backups");
  const java = [
    "java",
    "-Xmx256m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-cp",
    peers().recipePrograms,
  ];
  const applications = [
    peer([...java, join(PEERS, "RestoredLock.java"), connectString]),
    peer(["python3", join(PEERS, "restored_lock.py"), connectString]),
    await ours(connectString),
  ];
  let tokenMax = 0;
  const lockAll = async (whileHeld?: () => Promise<unknown>): Promise<void> => {
    const tokens = await Promise.all(applications.map((each) => each.acquire()));
    expect(Math.min(...tokens)).toBeGreaterThan(tokenMax);
    tokenMax = Math.max(...tokens);
    await whileHeld?.();
    await Promise.all(applications.map((each) => each.release()));
  };
  const recovers = async (expiries: number): Promise<void> => {
    await until(
      "all have seen an expiry",
      () => applications.every((each) => each.expiries() >= expiries),
      DEADLINE_MS,
    );
    await lockAll();
    for (const { address, port } of ensemble.members) {
      await using zk = await connect(address);
      await until(
        "Curator's ephemeral is back",
        async () => (await zk.exists("/curator-member")) ?? false,
        DEADLINE_MS,
      );
      expect(await fourLetterWord(port, "mntr")).toContain("digest_mismatches_count\t0");
    }
  };
  await lockAll(() => menagerie(["backup", backups, ...admin]));
  await lockAll();

  // Into the running ensemble, of which one member is down.
  const leader = await ensemble.leader();
  const absent = ensemble.members.find((member) => member !== leader)!;
  await absent.kill();
  await menagerie(["restore", backups, "--yes", ...admin]);
  await ensemble.startMembers(absent.sid);
  await recovers(1);

  // Into new directories, as apply --recreate backup does. The clients have seen several epochs that no backup has.
  const restored = scratch();
  await menagerie(["restore", backups, "--data-dir", restored]);
  await ensemble.stop((await ensemble.leader()).sid);
  await ensemble.leader();
  await lockAll();
  await ensemble.kill(...ensemble.members.filter(({ isRunning }) => isRunning).map(({ sid }) => sid));
  for (const { dataDir } of ensemble.members) {
    rmSync(join(dataDir, "version-2"), { recursive: true });
    cpSync(join(restored, "version-2"), join(dataDir, "version-2"), { recursive: true });
  }
  await ensemble.startAll();
  await recovers(2);
});
