import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { type Client, connect, OPEN_ACL, parseAcl } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { transferCommand, WITH_ADMIN_SERVER } from "../../support/ensemble/transfer-command.ts";
import type { ServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

const WRITERS = 8;
const WAIT_MS = 30_000;
let ensemble: EnsembleProcesses;
let loads = 0;

beforeAll(async () => {
  const config = {
    ...WITH_ADMIN_SERVER,
    tickTime: 2000,
    "leaderChange.holdTime": 10_000,
    "audit.enable": true,
  };
  const members = ["menagerie", "menagerie", "menagerie"] as const;
  ensemble = await EnsembleProcesses.start({ members, config });
}, 120_000);

afterEach(() => ensemble.heal(), 60_000);

afterAll(async () => {
  await ensemble?.dispose();
});

const connectTo = ({ address }: ServerProcess): Promise<Client> =>
  connect(address, { sessionTimeoutMs: 40_000 });

/** A client of one server that always has several creates in flight. Each writer stops at its first failure. */
async function startLoad(member: ServerProcess) {
  const client = await connectTo(member);
  const parent = `/load-${++loads}`;
  await client.create(parent);
  const acknowledged: string[] = [];
  const failures: unknown[] = [];
  const ending = new AbortController();
  const write = async (): Promise<void> => {
    while (!ending.signal.aborted && failures.length === 0)
      acknowledged.push((await client.create(`${parent}/n`, { mode: "persistent-sequential" })).path);
  };
  const writers = Array.from({ length: WRITERS }, () => write().catch((error) => failures.push(error)));
  const progress = async (): Promise<void> => {
    const wanted = acknowledged.length + 5 * WRITERS;
    await until(
      "more writes are answered",
      () => acknowledged.length >= wanted || failures.length > 0,
      WAIT_MS,
    );
  };
  await progress();
  return {
    failures,
    progress,
    /** Stops the load, and checks at `reader` that exactly the acknowledged writes have taken effect. */
    async verify(reader: ServerProcess): Promise<void> {
      ending.abort();
      if (!member.isRunning) await client.close({ session: "keep" });
      await Promise.all(writers);
      await client.close();
      await using otherClient = await connectTo(reader);
      const { children } = await otherClient.children(parent, { linearizable: true });
      expect(children.map((name) => `${parent}/${name}`).sort()).toEqual(acknowledged.sort());
    },
  };
}

async function roles(): Promise<{ leader: ServerProcess; followers: ServerProcess[] }> {
  const leader = await ensemble.leader();
  return { leader, followers: ensemble.members.filter((member) => member !== leader) };
}

const searches = (members: readonly ServerProcess[]): number[] =>
  members.map((each) => each.log().split("LOOKING").length);

test("a transfer under load needs no election and fails no call on any server", {
  timeout: 60_000,
}, async () => {
  const { leader, followers } = await roles();
  const [successor, other] = followers as [ServerProcess, ServerProcess];
  const all = await Promise.all(ensemble.members.map(startLoad));
  const before = searches(ensemble.members);
  expect(await transferCommand(other, String(successor.sid))).toEqual({
    exitCode: 0,
    text: `Done: server ${leader.sid} handed leadership over to server ${successor.sid}.\n`,
  });
  for (const load of all) await load.progress();
  expect([(await ensemble.leader()).sid, searches(ensemble.members)]).toEqual([successor.sid, before]);
  for (const load of all) await load.verify(successor);
  expect(all.flatMap(({ failures }) => failures)).toEqual([]);
});

test.each(["leader", "follower"])(
  "a stopped %s has acknowledged every write that took effect, and the others notice nothing",
  { timeout: 60_000 },
  async (role) => {
    const { leader, followers } = await roles();
    const stopped = role === "leader" ? leader : followers[0]!;
    const others = ensemble.members.filter((member) => member !== stopped);
    const [own, ...rest] = await Promise.all([stopped, ...others].map(startLoad));
    const before = searches(others);
    await stopped.stop();
    for (const load of rest) await load.progress();
    await until("the stopped server's client is disconnected", () => own!.failures.length > 0, WAIT_MS);
    for (const load of [own!, ...rest]) await load.verify(others[0]!);
    expect([rest.flatMap(({ failures }) => failures), searches(others)]).toEqual([[], before]);
  },
);

test("a transfer needs all permissions on the root, and is audited", { timeout: 60_000 }, async () => {
  const { leader } = await roles();
  await using admin = await connectTo(leader);
  await admin.addAuth("digest", "admin:s3cr3t");
  await admin.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cr"));
  const denied = await transferCommand(leader, "--auth", "guest:s3cr3t");
  expect(denied).toEqual({ exitCode: 1, text: expect.stringContaining("Not authorized") });
  const unknown = await transferCommand(leader, "9", "--auth", "admin:s3cr3t");
  expect(unknown).toEqual({ exitCode: 1, text: expect.stringContaining("server 9 is not a voter") });
  const allowed = await transferCommand(leader, "--json", "--auth", "admin:s3cr3t");
  expect(JSON.parse(allowed.text)).toMatchObject({ outcome: "handedOver" });
  await admin.setAcl("/", OPEN_ACL);
  const audited = (user: string, result: string) =>
    new RegExp(`user=${user}\\W+t?ip=127.0.0.1\\W+t?operation=transferLeadership\\W+t?result=${result}`).test(
      leader.log(),
    );
  await until(
    "both calls are in the audit log",
    () => audited("guest", "failure") && audited("admin", "success"),
    WAIT_MS,
  );
});
