import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses, type Member } from "../../support/ensemble/ensemble.ts";
import { treeComplaints } from "../../support/ensemble/ensemble-verdict.ts";
import { until } from "../../support/until.ts";
import { APACHE_KINDS, SUBJECT } from "../support/suite.ts";

const VALUES = ["the first value", "the second value", "the third value"];
const config = { preAllocSize: "64" };

/** The path of a file whose name starts with `prefix` and that contains `text`. */
function fileWith(member: Member, prefix: string, text: string): string | undefined {
  const directory = join(member.dataDir, "version-2");
  const names = readdirSync(directory).filter((name) => name.startsWith(prefix));
  return names.map((name) => join(directory, name)).find((path) => readFileSync(path).includes(text));
}

function damage(member: Member, prefix: string, text: string): void {
  const path = fileWith(member, prefix, text)!;
  const bytes = readFileSync(path);
  bytes.write("ROT", bytes.indexOf(text));
  writeFileSync(path, bytes);
}

async function writeValues(ensemble: EnsembleProcesses): Promise<void> {
  await using client = await connect(ensemble.connectString);
  for (const [index, data] of VALUES.entries()) await client.create(`/n${index}`, { data });
  const isLogged = (member: Member): boolean => fileWith(member, "log.", VALUES.at(-1)!) !== undefined;
  await until("every server has logged the values", () => ensemble.members.every(isLogged), 20_000);
}

async function expectRepaired(member: Member, how: string): Promise<void> {
  await until(`the log says "${how}"`, () => member.log().includes(how), 10_000);
  expect(fileWith(member, "damaged.", "ROT")).toBeDefined();
  await using client = await connect(member.address);
  for (const [index, data] of VALUES.entries()) {
    expect(Buffer.from((await client.get(`/n${index}`)).data!).toString()).toBe(data);
  }
}

describe("damaged members, as real processes", () => {
  it("mend each other's logs when each has lost a different txn", async () => {
    await using ensemble = await EnsembleProcesses.start({ members: [SUBJECT, SUBJECT, SUBJECT], config });
    await writeValues(ensemble);
    await ensemble.kill(1, 2, 3);
    for (const member of ensemble.members) damage(member, "log.", VALUES[member.sid - 1]!);
    await ensemble.startMembers(1, 2, 3);
    for (const member of ensemble.members)
      await expectRepaired(member, "the data of this server is repaired");
    expect(await treeComplaints(ensemble)).toEqual([]);
  });

  it.each(APACHE_KINDS)(
    "get their data from a leader of %s, which cannot start on it before",
    async (apache) => {
      await using ensemble = await EnsembleProcesses.start(
        { members: [SUBJECT, SUBJECT, apache], config },
        3,
      );
      const [member, lender] = [ensemble.member(1), ensemble.member(2)];
      await writeValues(ensemble);
      await ensemble.kill(1, 2);
      damage(member, "log.", VALUES[1]!);
      member.launch();
      await until("it looks for a leader", () => /is damaged.*LOOKING/s.test(member.log()), 20_000);
      await member.kill();

      // This is what a crash leaves while the old files are moved aside: an old snapshot without its log.
      const log = fileWith(member, "log.", "ROT")!;
      const damaged = readFileSync(log);
      rmSync(log);
      member.become(apache);
      member.launch();
      await until("Apache refuses to start", () => /Found \d+ damaged in/.test(member.log()), 60_000);
      await member.kill();
      writeFileSync(log, damaged);

      // Without its log, the other server of ours has no records to lend.
      rmSync(join(lender.dataDir, "version-2"), { recursive: true });
      await ensemble.startMembers(2);
      member.become(SUBJECT);
      await ensemble.startMembers(1);
      expect((await ensemble.leader()).sid).toBe(3);
      await expectRepaired(member, "it has taken the leader's data");
      await ensemble.replaceKind(1, apache);
      expect(await treeComplaints(ensemble)).toEqual([]);
    },
  );
});
