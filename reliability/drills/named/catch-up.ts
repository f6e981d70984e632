// Members whose return takes longer than `initLimit`, or meets a second fault, on the TLS ensemble from `menagerie init`.
import { readFileSync, writeFileSync } from "node:fs";
import type { Drill } from "../drill.ts";
import { LARGE_PREALLOCATION, LargeValues } from "../load/large-values.ts";
import type { Operator } from "../operator.ts";
import { eventually, must, newestLog, restartDamaged } from "../procedures.ts";
import { within } from "../site/service.ts";

const MB = 1_000_000;
/** As `menagerie init` writes it. Its settings replace those in a drill's `config`. */
const INIT_LIMIT_MS = 20_000;
/** More txns than a leader keeps in memory. */
const MISSED_TXNS = 600;

const SETUP = {
  fromInit: true,
  isCpuBound: true,
  config: LARGE_PREALLOCATION,
} as const;

async function writeValues(op: Operator, bytes: number, valueBytes = MB): Promise<LargeValues> {
  const values = new LargeValues(op.site, bytes, valueBytes);
  await values.write(op.server(await op.leader()), bytes);
  return values;
}

async function expectValues(op: Operator, values: LargeValues, id: number): Promise<void> {
  // Apache does not serve after some of these steps, which is a result and not an error.
  if (op.isApache) return;
  op.expect(await values.areOn(op.server(id), "sample"), `server ${id} has the acknowledged values`);
}

interface Transfer {
  readonly behind: number;
  readonly killed: number[];
  readonly values: LargeValues;
}

/** Kills voters until a quorum needs a member that lacks these bytes, and starts it. Its transfer takes twice `initLimit`. */
async function startNeededTransfer(op: Operator, bytes: number): Promise<Transfer> {
  const [behind, ...followers] = (await op.followers()) as [number, ...number[]];
  await op.stop(behind);
  const values = await writeValues(op, bytes);
  await op.write(MISSED_TXNS);
  for (const id of op.ids)
    if (id !== behind) op.hazards.slowLink(id, behind, (1000 * bytes) / (2 * INIT_LIMIT_MS));
  const killed = followers.slice(0, op.ids.length >> 1);
  await op.kill(...killed);
  must(await eventually(op, async () => (await op.findLeader()) === undefined), "the loss of the quorum");
  const { namespaces } = op.site;
  const before = namespaces.receivedBytes(behind);
  op.server(behind).launch();
  must(await eventually(op, () => namespaces.receivedBytes(behind) > before + 2 * MB), "the transfer");
  return { behind, killed, values };
}

export const DRILLS: readonly Drill[] = [
  {
    name: "quorum-needs-long-transfer",
    summary: "Three of five voters run, and one of them needs twice initLimit to receive the tree.",
    ...SETUP,
    voters: 5,
    async run(op) {
      const { behind, values } = await startNeededTransfer(op, 40 * MB);
      await op.wait(INIT_LIMIT_MS);
      op.expect(await op.settle(), "the three serve while the link is slow");
      await expectValues(op, values, behind);
    },
  },
  {
    name: "needed-follower-freezes",
    summary: "The only follower freezes while it receives 400 MB, and the third voter returns.",
    ...SETUP,
    dataBytes: 400 * MB,
    async run(op) {
      const { behind, killed, values } = await startNeededTransfer(op, 400 * MB);
      op.freeze(behind);
      op.server(killed[0]!).launch();
      const leader = await within(INIT_LIMIT_MS, () => op.findLeader());
      op.expect(leader !== undefined, "the other two serve within initLimit");
      await expectValues(op, values, killed[0]!);
    },
  },
  {
    name: "follower-on-slow-link",
    summary: "A burst of writes takes three times syncLimit to reach a follower.",
    ...SETUP,
    dataBytes: 90 * MB,
    sessionTimeoutsMs: [40_000],
    async run(op) {
      const [slow] = (await op.followers()) as [number];
      const sessions = await op.openSessions(3, 40_000, slow);
      for (const id of op.ids) if (id !== slow) op.hazards.slowLink(id, slow, 3 * MB);
      const lagMs = await op.load.timeLag(op.server(slow), async () => {
        const values = await writeValues(op, 90 * MB);
        op.expect(await values.areOn(op.server(slow), "sample"), "it has the acknowledged values");
      });
      op.measure("catching up ms", lagMs);
      op.measure("its clients that were disconnected", sessions.disconnected);
    },
  },
  {
    name: "former-leader-reloads",
    summary:
      "A quorum needs the former leader, which must drop a txn and reload 400 MB within an initLimit of 2 s.",
    ...SETUP,
    dataBytes: 400 * MB,
    async run(op) {
      const values = await writeValues(op, 400 * MB);
      const followers = await op.followers();
      const former = (await op.failDuringWrite())!;
      for (const server of op.members) server.configure({ initLimit: 1 });
      await op.start(...followers);
      await op.write();
      // The sessions reconnect first, or random backoff would decide which of them survive the second outage.
      await op.awaitSessions();
      const leader = await op.leader();
      await op.kill(...followers.filter((id) => id !== leader));
      await op.start(former);
      op.expect(op.server(leader).log().includes("is in sync (TRUNC"), "it joins at its first attempt");
      await expectValues(op, values, former);
    },
  },
  {
    name: "leader-cannot-read-its-log",
    summary: "A follower returns twice while the leader's reads of its log hang.",
    ...SETUP,
    // By default, no leader reads a log that is large beside its snapshot.
    properties: { "zookeeper.snapshotSizeFactor": "0" },
    async run(op) {
      const [follower] = (await op.followers()) as [number];
      const leader = await op.leader();
      op.hazards.hangLogReads(leader);
      for (const round of ["first", "second"])
        op.expect(await op.restart(follower, () => op.write(MISSED_TXNS)), `it joins the ${round} time`);
      op.expect(op.server(leader).log().includes("half of initLimit"), "the leader gives up its search");
    },
  },
  {
    name: "damaged-large-record",
    summary: "A bit flips in a value of 20 MB in the log of a follower, whose links carry 2.5 MB/s.",
    ...SETUP,
    properties: { "jute.maxbuffer": String(21 * MB) },
    async run(op) {
      const values = await writeValues(op, 20 * MB, 20 * MB);
      await restartDamaged(op, (server) => {
        const bytes = readFileSync(newestLog(server));
        const position = bytes.indexOf(values.newestPath);
        must(position >= 0, "finding the value in the log");
        bytes[position + MB]! ^= 1;
        writeFileSync(newestLog(server), bytes);
        for (const id of [2, 3]) op.hazards.slowLink(id, 1, 2.5 * MB);
      });
      op.expect(/is repaired: (?!it has taken the leader)/.test(op.server(1).log()), "it fetches the record");
      await expectValues(op, values, 1);
    },
  },
];
