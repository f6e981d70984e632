import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { range } from "../../support/data/storage.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { Checkout } from "../../support/repository/checkout.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

/** What real server processes do by themselves when several members have lost data (docs/guides/recovery.md). */

const HALTED = "stopped serving to protect data";
const COUNT = 20;

let checkout: Checkout;
beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

function startEnsemble(): Promise<EnsembleProcesses> {
  const program = checkout.path("dist/bin/zk-server.js");
  const config = { tickTime: 200, initLimit: 15, syncLimit: 10, preAllocSize: 64 };
  return EnsembleProcesses.start({ members: ["menagerie", "menagerie", "menagerie"], program, config });
}

const filesOf = ({ dataDir }: ServerProcess): string => join(dataDir, "version-2");
const wipe = (member: ServerProcess): void => rmSync(filesOf(member), { recursive: true });

function pathsOf(member: ServerProcess, prefix: string): string[] {
  const names = readdirSync(filesOf(member)).filter((name) => name.startsWith(prefix));
  return names.map((name) => join(filesOf(member), name));
}

function logWith(member: ServerProcess, text: string): string | undefined {
  return pathsOf(member, "log.").find((path) => readFileSync(path).includes(text));
}

/** Creates a batch of znodes, and waits until every running member has it on disk. */
async function write(ensemble: EnsembleProcesses, batch: string, bytes = 100): Promise<void> {
  const running = ensemble.members.filter(({ isRunning }) => isRunning);
  await using zk = await connect(running[0]!.address);
  const data = "x".repeat(bytes);
  await Promise.all(range(1, COUNT).map((number) => zk.create(`/${batch}-${number}`, { data })));
  const isLogged = (member: ServerProcess): boolean => logWith(member, `/${batch}-${COUNT}`) !== undefined;
  await until("every member has logged the batch", () => running.every(isLogged), 20_000);
}

async function expectServed(members: readonly ServerProcess[], ...batches: string[]): Promise<void> {
  const names = batches.flatMap((batch) => range(1, COUNT).map((number) => `${batch}-${number}`));
  for (const member of members) {
    await using zk = await connect(member.address);
    await zk.sync("/");
    expect((await zk.children("/")).children).toEqual(expect.arrayContaining(names));
  }
}

/** Zeroes the first whole sector after the start of a batch, as a torn write or a copy during writes does. */
function tear(member: ServerProcess, batch: string): void {
  const path = logWith(member, `/${batch}-1`)!;
  const bytes = readFileSync(path);
  const from = Math.ceil(bytes.indexOf(`/${batch}-1`) / 512) * 512;
  writeFileSync(path, bytes.fill(0, from, from + 512));
}

function untilLogged(member: ServerProcess, text: string): Promise<unknown> {
  return until(`server ${member.sid} logs "${text}"`, () => member.log().includes(text), 30_000);
}

async function launchUntilLooking(member: ServerProcess): Promise<void> {
  const searches = (): number => member.log().split("LOOKING").length;
  const before = searches();
  member.launch();
  await until(`server ${member.sid} looks for a leader`, () => searches() > before, 30_000);
}

/** Server 2 has only batch a. Servers 1 and 3 have acknowledged batch b too, and server 1 has a torn write after it. */
async function tornLaggingAndWiped(): Promise<EnsembleProcesses> {
  const ensemble = await startEnsemble();
  await write(ensemble, "a");
  await ensemble.stop(2);
  await ensemble.leader();
  await write(ensemble, "b");
  await write(ensemble, "torn");
  await ensemble.kill(1, 3);
  tear(ensemble.member(1), "torn");
  wipe(ensemble.member(3));
  return ensemble;
}

it("a torn write needs no absent voter, and a new disk then loses nothing", async () => {
  await using ensemble = await tornLaggingAndWiped();
  await ensemble.startMembers(1, 2);
  await ensemble.startMembers(3);
  await expectServed(ensemble.members, "a", "b");
});

it("a new disk with db.autocreate=false does not block the member with the torn write", async () => {
  await using ensemble = await tornLaggingAndWiped();
  ensemble.member(3).configure({ "db.autocreate": "false" });
  await ensemble.startMembers(1, 2, 3);
  await expectServed(ensemble.members, "a", "b");
  expect(pathsOf(ensemble.member(3), "snapshot.")).not.toEqual([]);
});

it("empty members do not outvote a directory that was copied from a running server", async () => {
  await using ensemble = await startEnsemble();
  const [first, second, third] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
  await write(ensemble, "a");
  await write(ensemble, "copied");
  await ensemble.kill(1, 2, 3);
  tear(first, "copied");
  for (const path of pathsOf(first, "safety.")) rmSync(path);
  wipe(second);
  wipe(third);
  // Empty members that have not heard from server 1 rightly elect each other, so server 2 is held back until then.
  await launchUntilLooking(second);
  second.pause();
  await launchUntilLooking(first);
  await launchUntilLooking(third);
  // Each reply shows that the server has handled its part of the link: connect, handshake, server 1's notification.
  for (const member of [third, first, third, first, third]) await member.sendCommand("srvr");
  second.resume();
  await ensemble.awaitServing();
  await expectServed(ensemble.members, "a");
});

it("a bad sector in files without a commit record is not mistaken for a torn write", async () => {
  await using ensemble = await startEnsemble();
  const first = ensemble.member(1);
  await write(ensemble, "a");
  await ensemble.stop(2);
  await ensemble.leader();
  await write(ensemble, "b", 4000);
  await ensemble.kill(1, 3);
  for (const member of ensemble.members) for (const path of pathsOf(member, "safety.")) rmSync(path);
  tear(first, "b");
  ensemble.launch(1, 2);
  await untilLogged(first, "still damaged");
  await ensemble.startMembers(3);
  await expectServed(ensemble.members, "a", "b");
});

it("two members fetch a deleted or shortened log, and lost snapshots, from the third", async () => {
  await using ensemble = await startEnsemble();
  const [first, second] = ensemble.members as [ServerProcess, ServerProcess];
  for (const batch of ["a", "b", "c"]) {
    await write(ensemble, batch);
    await ensemble.kill(1, 2, 3);
    if (batch !== "c") await ensemble.startMembers(1, 2, 3);
  }
  // Without the later snapshots, a start needs every log.
  for (const member of [first, second])
    for (const path of pathsOf(member, "snapshot.")) if (!path.endsWith("snapshot.0")) rmSync(path);
  rmSync(logWith(first, "/b-1")!);
  truncateSync(logWith(second, "/b-1")!, 1000);
  await ensemble.startMembers(1, 2, 3);
  await expectServed(ensemble.members, "a", "b", "c");

  await write(ensemble, "d");
  await ensemble.stop(1, 2);
  await ensemble.stop(3);
  for (const member of [first, second]) for (const path of pathsOf(member, "snapshot.")) rmSync(path);
  await ensemble.startMembers(1, 2, 3);
  await expectServed(ensemble.members, "a", "b", "c", "d");
});

it.each(["an older copy", "a shortened log"])(
  "the ensemble halts while a member has writes that a quorum with %s lacked",
  async (replacement) => {
    await using ensemble = await startEnsemble();
    const [first, second, third] = ensemble.members as [ServerProcess, ServerProcess, ServerProcess];
    await write(ensemble, "a");
    await ensemble.stop(2);
    await ensemble.leader();
    await write(ensemble, "b");
    await ensemble.stop(1, 3);
    for (const path of pathsOf(third, replacement === "an older copy" ? "" : "log.")) rmSync(path);
    for (const path of pathsOf(second, replacement === "an older copy" ? "" : "log."))
      cpSync(path, join(filesOf(third), basename(path)));
    await ensemble.startMembers(2, 3);
    if (replacement === "a shortened log")
      await expect
        .poll(() => second.log() + third.log(), { timeout: 30_000 })
        .toContain("has lost the committed txns");
    await write(ensemble, "c");

    first.launch();
    for (const member of ensemble.members) await untilLogged(member, HALTED);
    await untilLogged(first, "menagerie recover");
    expect([...(await ensemble.roles()).values()]).toEqual(["none", "none", "none"]);
    expect(logWith(first, `/b-${COUNT}`)).toBeDefined();

    await first.stop();
    await ensemble.leader();
    await expectServed([second, third], "a", "c");
  },
);
