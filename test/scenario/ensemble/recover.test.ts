import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { recordedCommit } from "../../../src/storage/directory/safety-record.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { range, scanLog } from "../../support/data/storage.ts";
import { EnsembleProcesses, type EnsembleProcessesOptions } from "../../support/ensemble/ensemble.ts";
import { Checkout, freePort } from "../../support/repository/checkout.ts";
import { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

/** The procedures of docs/guides/recovery.md, with the real command and real server processes. */

let checkout: Checkout;
beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

const program = (): string => checkout.path("dist/bin/zk-server.js");
const cfg = ({ directory }: ServerProcess): string => join(directory, "zoo.cfg");
const filesOf = ({ dataDir }: { readonly dataDir: string }): string => join(dataDir, "version-2");

function startEnsemble(options: Partial<EnsembleProcessesOptions> = {}): Promise<EnsembleProcesses> {
  const members = ["menagerie", "menagerie", "menagerie"] as const;
  return EnsembleProcesses.start({ members, program: program(), config: { skipACL: "yes" }, ...options });
}

async function recover(...args: string[]): Promise<string> {
  const main = checkout.path("dist/bin/menagerie.js");
  const { code, stdout, stderr } = await checkout.run(process.execPath, [main, "recover", ...args]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return stdout;
}

async function report(member: ServerProcess): Promise<string> {
  return checkout.write(`zk${member.sid}.json`, await recover(cfg(member), "--json"));
}

/** Copies the seed that `--keep` has named to the machines of the others, and installs it there. */
async function seed(keepOutput: string, ...members: ServerProcess[]): Promise<void> {
  const source = /starts from (.*)/.exec(keepOutput)![1]!;
  for (const member of members) {
    const copy = join(member.directory, basename(source));
    cpSync(source, copy);
    await recover(cfg(member), "--seed", copy, "--yes");
  }
}

async function withClient<T>(
  { address }: { readonly address: string },
  use: (zk: Client) => Promise<T>,
): Promise<T> {
  const zk = await connect(address, { sessionTimeoutMs: 30_000 });
  return await use(zk).finally(() => zk.close());
}

/** Creates znodes in order, and returns their names. */
async function write(server: { readonly address: string }, prefix: string, count = 20): Promise<string[]> {
  const names = range(1, count).map((number) => `${prefix}${number}`);
  await withClient(server, (zk) =>
    Promise.all(names.map((name) => zk.create(`/${name}`, { data: "x".repeat(100) }))),
  );
  return names;
}

/** Waits until the member's files hold all that it has applied. A follower replies without waiting for its own disk. */
async function untilStored(member: ServerProcess): Promise<void> {
  const zxid = Number(await member.zxid());
  const directory = filesOf(member);
  const isLogged = (): boolean =>
    readdirSync(directory)
      .filter((name) => name.startsWith("log."))
      .some((name) =>
        scanLog(readFileSync(join(directory, name))).records.some((each) => each.zxid === zxid),
      );
  const isStored = async (): Promise<boolean> =>
    isLogged() && (await recordedCommit(createNodeDisk(), directory)) === zxid;
  await until(`server ${member.sid} has stored its txns`, isStored, 30_000);
}

async function expectServed(
  servers: readonly { readonly address: string }[],
  names: readonly string[],
): Promise<void> {
  for (const server of servers) {
    const served = await withClient(server, async (zk) => {
      await zk.sync("/");
      return (await zk.children("/")).children;
    });
    expect([...served].sort()).toEqual([...names, "zookeeper"].sort());
  }
}

function loseDisk(member: ServerProcess): void {
  rmSync(filesOf(member), { recursive: true });
}

/** Zeroes the sector after the one that holds the znode `name`, in the only log. */
function zeroAfter(directory: string, name: string): void {
  const file = join(directory, readdirSync(directory).find((each) => each.startsWith("log."))!);
  const bytes = readFileSync(file);
  const start = Math.ceil((bytes.indexOf(`/${name}`) + 200) / 512) * 512;
  writeFileSync(file, bytes.fill(0, start, start + 512));
}

/** Writes znodes that stay readable, then a large txn for the damage to hit, then znodes that follow it. */
async function writeAroundHole(server: { readonly address: string }): Promise<string[]> {
  const readable = await write(server, "a");
  await withClient(server, (zk) => zk.set("/", "x".repeat(2000)));
  await write(server, "after");
  return readable;
}

it("replaces a lost disk while the others serve", async () => {
  await using ensemble = await startEnsemble();
  const [one, , three] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
  const names = await write(one, "a");
  await three.kill();
  loseDisk(three);
  await recover(cfg(three), "--discard", "3", "--yes");
  await ensemble.startAll();
  await expectServed(ensemble.members, names);
  // It is a voter from now on, even after a restart.
  await ensemble.kill(1, 2, 3);
  await ensemble.startMembers(2, 3);
  await expectServed([three], names);
  expect(readdirSync(filesOf(three))).not.toContain("awaiting-leader");
});

it("chooses between diverged histories, one machine at a time", async () => {
  await using ensemble = await startEnsemble();
  const [one, two, three] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
  const names = await write(one, "a");
  await untilStored(one);
  await ensemble.kill(1, 2, 3);
  for (const member of [two, three]) loseDisk(member);
  await ensemble.startMembers(2, 3);
  await write(two, "other", 30);
  one.launch();
  await until("the servers stop for safety", () => one.log().includes("menagerie recover"), 40_000);
  await ensemble.stop(1, 2, 3);
  const reports = await Promise.all(ensemble.members.map(report));
  expect(await recover(...reports)).toMatch(
    /Keeping server 2 LOSES:\n {2}22 txns that server 1 can read.*\n.*diverged/,
  );
  await seed(await recover(cfg(one), ...reports, "--keep", "1", "--yes"), two, three);
  await ensemble.startMembers(2, 3);
  names.push(...(await write(two, "b")));
  await ensemble.startAll();
  await expectServed(ensemble.members, names);
});

/** Starts a majority of empty servers beside `oldCount` that have data, and then gives those the new list. */
async function addTooMany(oldCount: number, { isWrittenTo = false } = {}) {
  const all = range(1, 2 * oldCount + 1);
  const old = all.slice(0, oldCount);
  const added = all.slice(oldCount);
  const ensemble = await EnsembleProcesses.create({
    members: all.map(() => "menagerie" as const),
    program: program(),
    config: { standaloneEnabled: false },
  });
  onTestFinished(() => ensemble.dispose());
  const list = (count: number, ...sids: number[]): void => {
    const lines = ensemble.members.slice(0, count).map((member) => member.serverLine().split("="));
    for (const sid of sids) ensemble.member(sid).configure(Object.fromEntries(lines), /^server\./);
  };
  list(oldCount, ...old);
  await ensemble.startMembers(...old);
  const names = await write(ensemble.member(1), "a");
  await untilStored(ensemble.member(1));
  const newMembers = added.map((sid) => ensemble.member(sid));
  // Empty servers elect no leader of their own while they hear a voter with data.
  await ensemble.stop(...old);
  await Promise.all(newMembers.map((member) => member.start()));
  await expectServed(newMembers, []);
  if (isWrittenTo) await write(newMembers[0]!, "other");
  list(all.length, ...old);
  ensemble.launch(...old);
  return { ensemble, names, list };
}

it("returns to three servers after four were added at once, and grows", { timeout: 180_000 }, async () => {
  const { ensemble, names, list } = await addTooMany(3);
  const hasHalted = (sid: number) => ensemble.member(sid).log().includes("stopped serving to protect data");
  await until("the new servers halt", () => [4, 5, 6, 7].every(hasHalted), 40_000);
  await ensemble.stop(...range(1, 7));
  list(3, 1, 2, 3);
  await ensemble.startMembers(1, 2, 3);
  await recover(cfg(ensemble.member(4)), "--discard", "4", "--yes");
  for (const sid of [4, 1, 2, 3]) {
    await ensemble.stop(sid);
    list(4, sid);
    await ensemble.startMembers(sid);
  }
  await ensemble.awaitServing([1, 2, 3, 4]);
  await expectServed(ensemble.members.slice(0, 4), names);
});

it("gives the data of a single server to two unused ones that were added at once", async () => {
  const { ensemble, names } = await addTooMany(1);
  await ensemble.awaitServing();
  await expectServed(ensemble.members, names);
});

it("keeps the history of a single server after two were added at once", async () => {
  const { ensemble, names } = await addTooMany(1, { isWrittenTo: true });
  const [one, ...added] = ensemble.members;
  await until("the old server stays out", () => one!.log().includes("belongs to another ensemble"), 40_000);
  await ensemble.awaitServing([2, 3]);
  await ensemble.stop(1, 2, 3);
  const reports = await Promise.all(added.map(report));
  await seed(await recover(cfg(one!), ...reports, "--keep", "1", "--yes"), ...added);
  await ensemble.startAll();
  await expectServed(ensemble.members, names);
});

it("restores a copy with a hole, whichever members start first", async () => {
  await using ensemble = await startEnsemble();
  const [one] = ensemble.members as [ServerProcess];
  const names = await writeAroundHole(one);
  await untilStored(one);
  const copy = join(one.directory, "copy");
  cpSync(filesOf(one), copy, { recursive: true });
  zeroAfter(copy, "a20");
  await ensemble.kill(1, 2, 3);
  for (const member of ensemble.members) loseDisk(member);
  cpSync(copy, filesOf(one), { recursive: true });
  expect(await recover(...ensemble.members.map(cfg), "--keep", "1", "--yes")).toContain(
    "Whatever its damage hides",
  );
  await ensemble.startMembers(2, 3);
  await ensemble.startAll();
  await expectServed(ensemble.members, names);
});

it("continues alone after a lost quorum, and grows again with a seed", async () => {
  await using ensemble = await startEnsemble();
  const [one, two, three] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
  const names = await write(one, "a");
  await untilStored(one);
  await ensemble.kill(1, 2, 3);
  for (const member of [two, three]) loseDisk(member);
  const threeServers = readFileSync(cfg(one));
  await recover(cfg(one), "--keep", "1", "--force-new-cluster", "--yes");
  await ensemble.startMembers(1);
  names.push(...(await write(one, "b")));
  await one.stop();
  writeFileSync(cfg(one), threeServers);
  await seed(await recover(cfg(one), "--keep", "1", "--without", "2,3", "--yes"), two, three);
  await ensemble.startAll();
  await expectServed(ensemble.members, names);
});

it("continues alone with a dynamic configuration, and grows again by reconfig", async () => {
  await using ensemble = await startEnsemble({ membership: "dynamic" });
  const [one, two, three] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
  const members = (): Promise<string[]> =>
    withClient(one, async (zk) => {
      await zk.sync("/");
      return `${Buffer.from((await zk.get("/zookeeper/config")).data!)}`.match(/^server\.\d/gm)!;
    });
  await withClient(one, (zk) => zk.reconfig({ joining: three.serverLine() }));
  const names = await write(one, "a");
  await untilStored(one);
  await ensemble.kill(1, 2, 3);
  await recover(cfg(one), "--keep", "1", "--force-new-cluster", "--yes");
  await ensemble.startMembers(1);
  expect(await members()).toEqual(["server.1"]);
  names.push(...(await write(one, "b")));
  for (const member of [two, three]) {
    loseDisk(member);
    const dynamicConfigFile = join(member.directory, "joining.dynamic");
    writeFileSync(
      dynamicConfigFile,
      ensemble.members
        .slice(0, member.sid)
        .map((each) => each.serverLine())
        .join("\n"),
    );
    member.configure({ dynamicConfigFile });
    await recover(cfg(member), "--discard", `${member.sid}`, "--yes");
    await ensemble.startMembers(member.sid);
    await withClient(one, (zk) => zk.reconfig({ joining: member.serverLine() }));
  }
  expect(await members()).toEqual(["server.1", "server.2", "server.3"]);
  await one.kill();
  await ensemble.awaitServing([2, 3]);
  await expectServed([two, three], names);
});

it("keeps the readable data of a damaged standalone server with a separate log directory", async () => {
  const dataLogDir = checkout.path("standalone-log");
  const server = new ServerProcess(
    "menagerie",
    { program: program(), config: { dataLogDir, preAllocSize: 64 } },
    await freePort(),
  );
  onTestFinished(() => server.dispose());
  await server.start();
  const names = await writeAroundHole(server);
  expect(await recover(server.configFile)).toContain("Server 0 (running)");
  await server.kill();
  zeroAfter(join(dataLogDir, "version-2"), "a20");
  expect(await recover(server.configFile)).toMatch(/damage .*log\.1 /);
  await recover(server.configFile, "--keep", "0", "--yes");
  await server.start();
  names.push(...(await write(server, "b")));
  await server.kill();
  await server.start();
  await expectServed([server], names);
});

it("keeps the sessions when a standalone server gets peers, and ends them when a copy of it returns", async () => {
  const server = new ServerProcess("menagerie", { program: program() }, await freePort());
  onTestFinished(() => server.dispose());
  await server.start();
  const zk = await connect(server.address, { sessionTimeoutMs: 30_000 });
  await zk.create("/lock", { mode: "ephemeral" });
  await zk.close({ session: "keep" });
  await server.kill();
  const peers = [0, 1, 2].map((id) => `server.${id}=127.0.0.1:${2888 + id}:${3888 + id}\n`).join("");
  const grown = checkout.write("grown.cfg", `dataDir=${server.dataDir}\ninitLimit=5\nsyncLimit=2\n${peers}`);
  writeFileSync(join(server.dataDir, "myid"), "0");
  const ending = /sessions \(\d+\) end/;
  expect(await recover(grown, "--keep", "0", "--without", "1,2", "--dry-run")).not.toMatch(ending);
  expect(await recover(server.configFile, "--keep", "0", "--yes")).toMatch(ending);
  await server.start();
  await expectServed([server], []);
});
