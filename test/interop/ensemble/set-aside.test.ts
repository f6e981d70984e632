import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { listLog } from "../../../src/cli/commands/files/list-log.ts";
import { connect } from "../../../src/client/index.ts";
import { runRecover } from "../../../src/tools/recover/run-recover.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runTool } from "../../support/clients/tool-run.ts";
import { range } from "../../support/data/storage.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { APACHE_KINDS } from "../support/suite.ts";

const ZNODES = 300;
const filesOf = ({ dataDir }: ServerProcess): string => join(dataDir, "version-2");
const namesOf = (member: ServerProcess, prefix: string): string[] =>
  readdirSync(filesOf(member)).filter((name) => name.startsWith(prefix));

async function write({ address }: ServerProcess, parent: string, count: number): Promise<void> {
  await using zk = await connect(address);
  await zk.ensurePath(parent);
  await Promise.all(range(1, count).map(() => zk.create(`${parent}/n`, { mode: "persistent-sequential" })));
}

async function count({ address }: ServerProcess, parent: string): Promise<number> {
  await using zk = await connect(address);
  await zk.sync("/");
  return (await zk.exists(parent))?.numChildren ?? 0;
}

it("recover returns to data that an empty Apache leader has replaced on every member, also after a purge", async () => {
  const apache = APACHE_KINDS.at(-1)!;
  const ensemble = await EnsembleProcesses.create({
    members: ["menagerie", "menagerie", "menagerie", apache],
    config: { preAllocSize: "64", snapCount: "100" },
  });
  onTestFinished(() => ensemble.dispose());
  const ours = [1, 2, 3].map((sid) => ensemble.member(sid));
  const leader = ensemble.member(4);
  await ensemble.startMembers(1, 2, 3);
  await write(ours[0]!, "/real", ZNODES);
  for (const member of ours) expect(await count(member, "/real")).toBe(ZNODES);
  await ensemble.stop(1, 2, 3);

  // The real directories are as Apache leaves them, and the ensemble is started without them.
  for (const member of ours) {
    for (const name of namesOf(member, "safety.")) rmSync(join(filesOf(member), name));
    renameSync(filesOf(member), join(member.directory, "real"));
  }
  mkdirSync(filesOf(leader), { recursive: true });
  for (const name of ["acceptedEpoch", "currentEpoch"]) writeFileSync(join(filesOf(leader), name), "9");
  await ensemble.startAll(4);
  await write(leader, "/wrong", 1);
  for (const member of ours) {
    await member.stop();
    rmSync(filesOf(member), { recursive: true });
    renameSync(join(member.directory, "real"), filesOf(member));
    await ensemble.startMembers(member.sid);
    expect(await count(member, "/real")).toBe(0);
  }

  const first = ours[0]!;
  expect(await first.monitored("zk_set_aside_doubtful")).toBe("1");
  // Only those who can read the files see set-aside txns.
  const history = await runMenagerie(["history", "/", "-R", "--server", first.address]);
  expect(history.out).not.toContain("/real");
  expect(history.code).toBe(0);
  const isRolled = () => write(leader, "/wrong", 100).then(() => namesOf(first, "snapshot.").length > 3);
  await until("there are snapshots to purge", isRolled, 30_000);
  expect((await runMenagerie(["purge", first.dataDir, "-n", "3"])).out).toContain("Removing file");
  const { stdout } = await runTool((terminal) =>
    listLog([first.dataDir], { setAside: true, path: "/real" }, terminal),
  );
  expect(stdout.match(/\/real\/n\d+/g)).toHaveLength(ZNODES);

  await ensemble.stop(1, 2, 3, 4);
  const from = /^dropped\.\w+/.exec(namesOf(first, "dropped.")[0]!)![0];
  const configs = ensemble.members.map(({ directory }) => join(directory, "zoo.cfg"));
  const recovery = await runTool((terminal) =>
    runRecover(configs, { keep: 1, from, yes: true }, [], terminal),
  );
  expect(recovery.stdout).toContain(`Returning to ${from} of server 1 LOSES:`);
  // Apache opens a directory with set-aside files.
  first.become(apache);
  await ensemble.startMembers(1, 2, 3);
  for (const member of ours) expect(await count(member, "/real")).toBe(ZNODES);
});
