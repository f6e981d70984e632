import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import { QuorumSecrets, SASL_REQUIRED } from "../../support/ensemble/quorum-secrets.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { APACHE_MATRIX, SUBJECT } from "../support/suite.ts";

const VALUES = ["the first value", "the second value", "the third value"];
const config = { preAllocSize: "64" };

/** The path of a file whose name starts with `prefix` and that contains `text`. */
function fileWith(member: ServerProcess, prefix: string, text: string): string | undefined {
  const directory = join(member.dataDir, "version-2");
  const names = readdirSync(directory).filter((name) => name.startsWith(prefix));
  return names.map((name) => join(directory, name)).find((path) => readFileSync(path).includes(text));
}

function damage(member: ServerProcess, prefix: string, text: string): void {
  const path = fileWith(member, prefix, text)!;
  const bytes = readFileSync(path);
  bytes.write("ROT", bytes.indexOf(text));
  writeFileSync(path, bytes);
}

async function writeValues(ensemble: EnsembleProcesses): Promise<void> {
  await using client = await connect(ensemble.connectString);
  for (const [index, data] of VALUES.entries()) await client.create(`/n${index}`, { data });
  const isLogged = (member: ServerProcess): boolean => fileWith(member, "log.", VALUES.at(-1)!) !== undefined;
  await until("every server has logged the values", () => ensemble.members.every(isLogged), 20_000);
}

async function expectRepaired(member: ServerProcess, how: string): Promise<void> {
  await untilLogged(member, how);
  expect(fileWith(member, "damaged.", "ROT")).toBeDefined();
  await using client = await connect(member.address);
  for (const [index, data] of VALUES.entries()) {
    expect(Buffer.from((await client.get(`/n${index}`)).data!).toString()).toBe(data);
  }
}

function securedLinks() {
  const secrets = new QuorumSecrets();
  onTestFinished(() => secrets.dispose());
  return { config: { ...config, ...secrets.tls(), ...SASL_REQUIRED }, systemProperties: secrets.digest() };
}

/** Starts a write that only server 1 and leader 5 get. Resolves when the leader has counted the ACK of server 1. */
async function proposeToOne(ensemble: EnsembleProcesses, client: Client, data: string) {
  const leader = ensemble.member(5);
  const acks = async (): Promise<number> => Number((await leader.monitored("zk_cnt_1_ack_latency")) ?? 0);
  const before = await acks();
  for (const sid of [2, 3, 4]) ensemble.link(sid, 5).silence();
  const answer = client.set("/", data);
  answer.catch(() => undefined);
  await until("the leader has the ACK", async () => (await acks()) > before, 20_000);
  return { answer };
}

function untilLogged(member: ServerProcess, text: string): Promise<unknown> {
  return until(`the log says "${text}"`, () => member.log().includes(text), 30_000);
}

it("a member never lacks a txn for which an Apache leader counts its earlier ACK", async () => {
  await using ensemble = await EnsembleProcesses.start(
    {
      members: [
        ...Array(4).fill(SUBJECT),
        { kind: "apache-3.9", systemProperties: { "zookeeper.leader.ackLoggingFrequency": "1" } },
      ],
      config: { ...config, initLimit: 120, syncLimit: 120 },
      links: "proxied",
    },
    5,
  );
  const member = ensemble.member(1);
  await using client = await connect(ensemble.member(5).address, { sessionTimeoutMs: 60_000 });

  const first = await proposeToOne(ensemble, client, VALUES[0]!);
  await member.kill();
  member.launch();
  await untilLogged(member, "This server keeps that txn");
  await member.kill();
  // Only two of the five servers are connected now, so the third ACK is that of the dead member.
  ensemble.link(2, 5).heal();
  await first.answer;
  expect(fileWith(member, "log.", VALUES[0]!)).toBeDefined();
  await ensemble.heal();

  const second = await proposeToOne(ensemble, client, VALUES[1]!);
  await member.kill();
  damage(member, "log.", VALUES[1]!);
  member.launch();
  await untilLogged(member, "the repair waits until leader 5 has committed");
  expect(fileWith(member, "currentEpoch", "damaged")).toBeDefined();
  await ensemble.heal();
  await second.answer;
  expect(fileWith(member, "snapshot.", VALUES[1]!)).toBeDefined();
  expect(await treeErrors(ensemble)).toEqual([]);
});

describe("damaged members, as real processes", () => {
  it.each([
    ["plain links", () => ({ config })],
    ["TLS and SASL", securedLinks],
  ])("repair each other's logs over %s when each has lost a different txn", async (_, settings) => {
    await using ensemble = await EnsembleProcesses.start({
      members: [SUBJECT, SUBJECT, SUBJECT],
      ...settings(),
    });
    await writeValues(ensemble);
    await ensemble.kill(1, 2, 3);
    for (const member of ensemble.members) damage(member, "log.", VALUES[member.sid - 1]!);
    await ensemble.startMembers(1, 2, 3);
    for (const member of ensemble.members)
      await expectRepaired(member, "the data of this server is repaired");
    expect(await treeErrors(ensemble)).toEqual([]);
  });

  it.each(APACHE_MATRIX)(
    "get their data from a leader of %s, which cannot start on it before that",
    async (apache) => {
      await using ensemble = await EnsembleProcesses.start(
        { members: [SUBJECT, SUBJECT, apache], config },
        3,
      );
      const member = ensemble.member(1);
      const donor = ensemble.member(2);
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

      // Without its log, our other server has no records to provide.
      rmSync(join(donor.dataDir, "version-2"), { recursive: true });
      await ensemble.startMembers(2);
      member.become(SUBJECT);
      await ensemble.startMembers(1);
      expect((await ensemble.leader()).sid).toBe(3);
      await expectRepaired(member, "it has taken the leader's data");
      await ensemble.replaceKind(1, apache);
      expect(await treeErrors(ensemble)).toEqual([]);
    },
  );
});
