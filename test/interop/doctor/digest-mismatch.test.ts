import { execFile } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { adlerOf } from "../../../src/storage/checksum.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { REPOSITORY } from "../support/peers.ts";

const MARK = "the original value";

function logOf({ dataDir }: ServerProcess): string {
  const directory = join(dataDir, "version-2");
  return join(directory, readdirSync(directory).find((name) => name.startsWith("log."))!);
}

/** Changes the value in the log and corrects the record's checksum, so that only the digest can notice. */
function falsify(file: string): void {
  const log = readFileSync(file);
  const at = log.indexOf(MARK);
  log.write("THE", at);
  let record = 16;
  const end = () => record + 12 + log.readInt32BE(record + 8);
  while (end() < at) record = end() + 1;
  log.writeUInt32BE(adlerOf(log.subarray(record + 12, end())), record + 4);
  writeFileSync(file, log);
}

// A fuzzy snapshot causes past mismatches only by chance, so this test makes them with a znode that it then deletes.
it("an Apache member's digest mismatches count while its tree differs, and no longer", async () => {
  await using ensemble = await EnsembleProcesses.start(
    // Opening a local session is no txn, so only a deliberate write compares the digest.
    { members: Array(3).fill("apache-3.9"), config: { localSessionsEnabled: true } },
    3,
  );
  const member = ensemble.member(1);
  await using zk = await connect(ensemble.member(3).address);
  await zk.create("/differs", { data: MARK });
  await until("the member logs it", () => readFileSync(logOf(member)).includes(MARK), 30_000);
  await member.kill();
  falsify(logOf(member));
  await ensemble.startMembers(1);

  const monitor = new EnsembleMonitor({
    members: async () => [memberAt({ host: "127.0.0.1", port: member.port, adminUrl: undefined }, {})],
  });
  const zxidNow = async () => (await monitor.overview(true)).members[0]!.zxid;
  const isShownAfterWrite = async () => {
    const zxid = await zxidNow();
    await zk.set("/", "");
    await until("a new reading", async () => (await zxidNow()) !== zxid, 30_000);
    return (await monitor.overview(true)).findings.some(({ id }) => id === "digest-mismatch");
  };
  const blockers = async (): Promise<string[]> => {
    const args = [
      "migrate",
      "plan",
      ensemble.connectString,
      "--json",
      "--out",
      join(member.directory, "plan"),
    ];
    const output = await new Promise<string>((resolve) =>
      execFile(process.execPath, [join(REPOSITORY, "dist/bin/menagerie.js"), ...args], (_, text) =>
        resolve(text),
      ),
    );
    return JSON.parse(output).blockers.filter((text: string) => /digest|differs/.test(text));
  };

  expect(await blockers()).toEqual([
    expect.stringContaining(`${member.address} differs from the leader's`),
    expect.stringContaining("The doctor reports digest-mismatch"),
  ]);
  expect(await isShownAfterWrite()).toBe(true);

  await zk.delete("/differs");

  // The tests of ensembles accept only the mismatches of a fuzzy snapshot, so they still see these.
  expect(await treeErrors(ensemble)).toEqual([expect.stringMatching(/^server 1 saw \d+ other digests/)]);
  expect(await blockers()).toEqual([]);
  await until("the finding ends", async () => !(await isShownAfterWrite()), 30_000);
});
