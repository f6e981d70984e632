// The rules for a missing or older log, beside members that run Apache ZooKeeper or 0.11.0, which do not keep the mark.
import { cpSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { logName, logNames, snapshotNames } from "../../../src/storage/directory/file-names.ts";
import { LOG_MARK } from "../../../src/storage/directory/log-mark.ts";
import { decodeSafetyRecord } from "../../../src/storage/directory/safety-record.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import { releasedServer } from "../../support/release/released-code.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { SUBJECT } from "../support/suite.ts";
import { untilLogsAreEqual } from "./equal-logs.ts";
import { syncModeOf } from "./sync-mode.ts";

const logsOf = (member: ServerProcess): string => join(member.directory, "logs", "version-2");

/** Resolves when the member has recorded the write as committed. */
async function writeThrough(member: ServerProcess, path: string): Promise<void> {
  await using client = await connect(member.address);
  await client.create(path);
  const record = join(member.dataDir, "version-2", "safety.committed");
  const isRecorded = async (): Promise<boolean> =>
    readdirSync(join(record, "..")).includes("safety.committed") &&
    (decodeSafetyRecord(readFileSync(record))?.readZxid() ?? 0) >= client.lastZxid;
  if (member.kind === SUBJECT) await until("the write is recorded", isRecorded, 20_000);
}

async function untilServing(...members: ServerProcess[]): Promise<void> {
  const serves = async (member: ServerProcess) =>
    /^Mode: /m.test(await member.sendCommand("srvr").catch(() => ""));
  await until("they serve", async () => (await Promise.all(members.map(serves))).every(Boolean), 90_000);
}

async function expectOnAll(ensemble: EnsembleProcesses, path: string): Promise<void> {
  await untilServing(...ensemble.members);
  for (const { address } of ensemble.members) {
    await using client = await connect(address);
    await client.sync("/");
    expect(await client.exists(path)).toBeTruthy();
  }
  expect(await treeErrors(ensemble)).toEqual([]);
}

describe.each(["apache-3.9", "0.11.0"] as const)("beside %s", (other) => {
  async function launchOther(member: ServerProcess): Promise<void> {
    if (other === "0.11.0") return member.launch({ program: await releasedServer("b19d27691") });
    member.become(other);
    member.launch();
  }

  /** Servers 1 and 2 run today's code. */
  async function mixedEnsemble(): Promise<EnsembleProcesses> {
    const ensemble = await EnsembleProcesses.create({ members: [SUBJECT, SUBJECT, SUBJECT] });
    for (const member of ensemble.members) member.configure({ dataLogDir: join(logsOf(member), "..") });
    return ensemble;
  }

  async function launchAll(ensemble: EnsembleProcesses): Promise<void> {
    await launchOther(ensemble.member(3));
    for (const sid of [1, 2]) ensemble.member(sid).launch();
    await untilServing(...ensemble.members);
  }

  const copyLogs = (member: ServerProcess): void =>
    cpSync(logsOf(member), `${logsOf(member)}.copy`, { recursive: true });
  const restoreLogs = (member: ServerProcess): void =>
    cpSync(`${logsOf(member)}.copy`, logsOf(member), { recursive: true });

  it.each(["older", "missing"])(
    "a member whose newest log is %s waits for the write's other holder",
    async (loss) => {
      await using ensemble = await mixedEnsemble();
      const [behind, member] = [ensemble.member(1), ensemble.member(2)];
      await launchAll(ensemble);
      await writeThrough(member, "/first");
      copyLogs(member);
      await ensemble.kill(1);
      await untilServing(member, ensemble.member(3));
      await writeThrough(member, "/last");
      await ensemble.kill(2, 3);
      if (loss === "older") restoreLogs(member);
      else rmSync(join(logsOf(member), logNames(readdirSync(logsOf(member))).at(-1)!.name));
      for (const each of [behind, member]) each.launch();
      await until("it has waited", () => member.log().includes("is still damaged"), 60_000);
      await launchOther(ensemble.member(3));
      await expectOnAll(ensemble, "/last");
    },
  );

  it("two members with older logs serve with the one that is intact", async () => {
    await using ensemble = await mixedEnsemble();
    const ours = [ensemble.member(1), ensemble.member(2)];
    await launchAll(ensemble);
    for (const member of ours) await writeThrough(member, `/first${member.sid}`);
    for (const member of ours) copyLogs(member);
    for (const member of ours) await writeThrough(member, `/later${member.sid}`);
    await writeThrough(ensemble.member(3), "/last");
    await ensemble.kill(1, 2, 3);
    for (const member of ours) restoreLogs(member);
    await launchOther(ensemble.member(3));
    await until(
      "it looks for a leader",
      async () =>
        (await ensemble
          .member(3)
          .sendCommand("ruok")
          .catch(() => "")) === "imok",
      60_000,
    );
    for (const member of ours) member.launch();
    await expectOnAll(ensemble, "/last");
  });

  it("a member is rolled back and returns without a repair", async () => {
    await using ensemble = await mixedEnsemble();
    const member = ensemble.member(1);
    await launchAll(ensemble);
    await writeThrough(member, "/first");
    await member.stop();
    await launchOther(member);
    await untilServing(...ensemble.members);
    await writeThrough(member, "/last");
    await member.stop();
    member.become(SUBJECT);
    member.launch();
    await expectOnAll(ensemble, "/last");
    expect(member.log()).not.toContain("is damaged");
  });
});

describe("a member whose marked log file Apache has removed", () => {
  const logFiles = ({ dataDir }: ServerProcess): string[] =>
    logNames(readdirSync(join(dataDir, "version-2"))).map(({ name }) => name);

  it("returns without a repair after a purge", async () => {
    await using ensemble = await EnsembleProcesses.create({ members: [SUBJECT, SUBJECT, SUBJECT] });
    const member = ensemble.member(1);
    await ensemble.startAll(3);
    await writeThrough(member, "/first");
    await member.stop();
    const marked = logFiles(member).at(-1)!;
    member.configure({ snapCount: 20, "autopurge.purgeInterval": 1 });
    member.become("apache-3.9");
    await ensemble.startMembers(1);
    const hasRolled = async (): Promise<boolean> => {
      await using client = await connect(member.address);
      for (let count = 0; count < 20; count++) await client.set("/first", "");
      return snapshotNames(readdirSync(join(member.dataDir, "version-2"))).length > 6;
    };
    await until("it has taken enough snapshots", hasRolled, 90_000);
    await member.stop();
    await ensemble.startMembers(1);
    await until("its start has purged the file", () => !logFiles(member).includes(marked), 60_000);
    await writeThrough(member, "/last");
    await ensemble.replaceKind(1, SUBJECT);
    await expectOnAll(ensemble, "/last");
    expect(member.log()).not.toContain("is damaged");
  });

  it("is repaired after a truncation that no txn has followed", async () => {
    await using ensemble = await EnsembleProcesses.create({ members: ["apache-3.9", "apache-3.9", SUBJECT] });
    const member = ensemble.member(3);
    await ensemble.startAll(3);
    await writeThrough(member, "/first");
    await untilLogsAreEqual(ensemble);
    await ensemble.stop(1, 2, 3);
    const committed = logFiles(member);
    // The first txn after a start begins a file. The paused followers never read it.
    await ensemble.startAll(3);
    for (const sid of [1, 2]) ensemble.member(sid).pause();
    const session = connect(member.address).then(
      (client) => client.close(),
      () => {},
    );
    const record = join(member.dataDir, "version-2", LOG_MARK);
    const marked = (): string => logName(decodeSafetyRecord(readFileSync(record))!.readZxid());
    await until("it has marked a new file", () => !committed.includes(marked()), 20_000);
    await ensemble.kill(1, 2, 3);
    await session;
    await ensemble.startMembers(1, 2);
    member.become("apache-3.9");
    expect(await syncModeOf(member, () => ensemble.startMembers(3))).toBe("TRUNC");
    await member.stop();
    expect(logFiles(member)).toEqual(committed);
    member.become(SUBJECT);
    member.launch();
    await expectOnAll(ensemble, "/first");
    expect(member.log()).toContain("is repaired");
  });
});
