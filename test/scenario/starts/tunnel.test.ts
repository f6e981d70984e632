// Only one member can be reached under the addresses that the ensemble reports, as through a tunnel or a published port.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LOCAL_SETTINGS } from "../../../src/cli/commands/servers/local-settings.ts";
import { loadConfig } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { freePort } from "../../support/free-port.ts";
import { OF_THE_MACHINE } from "../../support/servers/machine-checks.ts";
import { localSeat, takeTour } from "../../support/tour.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 60_000;
const IDS = [1, 2, 3];

/** The members' client and admin ports are on other addresses than those in the `server.N` lines. */
async function hiddenEnsemble() {
  const directory = directoryWith();
  const lines: string[] = [];
  for (const id of IDS) lines.push(`server.${id}=127.0.0.${id}:${await freePort()}:${await freePort()}`);
  const start = async (id: number) => {
    const [host, clientPort, adminPort] = [`127.0.1.${id}`, await freePort(), await freePort()];
    const dataDir = join(directory, String(id));
    const settings = Object.entries({
      ...LOCAL_SETTINGS,
      dataDir,
      enforceQuota: true,
      tickTime: 2000,
      initLimit: 10,
      syncLimit: 5,
      clientPort,
      clientPortAddress: host,
      "admin.enableServer": true,
      "admin.serverAddress": host,
      "admin.serverPort": adminPort,
      "autopurge.purgeInterval": 1,
      "4lw.commands.whitelist": "srvr,mntr,conf",
    }).map((pair) => pair.join("="));
    mkdirSync(dataDir);
    writeFileSync(join(dataDir, "myid"), String(id));
    writeFileSync(join(dataDir, "zoo.cfg"), [...settings, ...lines].join("\n"));
    const server = await startServer(loadConfig(join(dataDir, "zoo.cfg")), { log: SILENT_LOG });
    onTestFinished(() => server.close());
    return { server, address: `${host}:${clientPort}`, dashboard: `http://${host}:${adminPort}` };
  };
  const members = await Promise.all(IDS.map(start));
  const at = (ids: readonly number[], ...args: string[]) =>
    runMenagerie([...args, "--server", ids.map((id) => members[id - 1]!.address).join()], {
      variables: { HOME: directory },
    });
  await until("all serve", async () => (await at(IDS, "status")).code === 0, DEADLINE_MS, 250);
  expect((await at([1], "leader", "transfer", "3")).code).toBe(0);
  await until("all serve", async () => (await at(IDS, "status")).code === 0, DEADLINE_MS, 250);
  return { directory, members, at };
}

const DOCTOR = ["doctor", "--seconds", "1", "--ignore", OF_THE_MACHINE];

test("the tour works through a tunnel to a follower", async () => {
  const { directory, members } = await hiddenEnsemble();
  const { address, dashboard } = members[0]!;
  const seat = localSeat(directory, `export MENAGERIE_SERVER=${address} MENAGERIE_ZKCLI=true`);
  expect(await takeTour({ ...seat, dashboard, isTunnel: true })).toEqual(["menagerie leader transfer 1"]);
});

test("hidden members are not called down, and a member that is down is", async () => {
  const { members, at } = await hiddenEnsemble();
  for (const id of [1, 3]) {
    const status = JSON.parse((await at([id], "status", "--json")).out);
    expect(status).toMatchObject({ healthy: true, degraded: false, ensemble: { complete: false } });
    expect((await at([id], "status", "--cluster")).code).toBe(1);
    expect((await at([id], ...DOCTOR, "--cluster")).code).toBe(2);
  }
  expect((await at([1], "member", "remove", "2", "--dry-run")).code).toBe(1);
  // The advice is to name all members.
  expect((await at(IDS, "status", "--cluster")).code).toBe(0);
  expect((await at(IDS, "member", "list")).out).toContain("1 more may fail");

  await members[1]!.server.close();
  const isDegraded = async () => JSON.parse((await at([3], "status", "--json")).out).degraded;
  await until("the leader misses its follower", isDegraded, DEADLINE_MS, 250);
  expect((await at([3], ...DOCTOR)).out).toContain("Only 2 of 3 voting servers are in sync");
  expect((await at([1, 3], "status")).out).toContain("degraded: 2 of 3 members serve");
  expect((await at([1, 3], ...DOCTOR)).out).toContain("ERROR server-unreachable");
  expect((await at([1, 3], "member", "list")).out).toMatch(/^2 +voter +unreachable.*0 more may fail/ms);

  await members[2]!.server.close();
  const lacksQuorum = async () => (await at([1], "status")).out.includes("degraded: 0 of 3");
  await until("the last member has no leader", lacksQuorum, DEADLINE_MS, 250);
});

test("a named server of another ensemble on the same hosts is not taken for a member", async () => {
  const [one, other] = await Promise.all([hiddenEnsemble(), hiddenEnsemble()]);
  const servers = `${one.members[0]!.address},${other.members[1]!.address}`;
  const { out } = await runMenagerie(["member", "list", "--json", "--server", servers]);
  const states = JSON.parse(out).members.map(({ state }: { state: string }) => state);
  expect(states.sort()).toEqual(["follower", "unreachable", "unreachable"]);
  // Not even the same configuration proves enough for a change.
  expect((await one.at(IDS, "member", "remove", "2", "--dry-run")).code).toBe(1);
});
