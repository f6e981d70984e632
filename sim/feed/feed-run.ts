import { createPrng } from "../../src/base/prng.ts";
import { OPEN_ACL } from "../../src/client/acl.ts";
import { op } from "../../src/client/operations.ts";
import { FEED_LIMITS, type FeedLimits } from "../../src/server/feed/limits.ts";
import { allCheckers } from "../checkers/all-checkers.ts";
import { Nemesis } from "../nemesis.ts";
import { Trace } from "../observe/trace.ts";
import { type WorkloadAction, WorkloadClient } from "../run/ensemble-workload.ts";
import { membershipTextOf, shapeOf } from "../shapes/shape.ts";
import { zooCfgOf } from "../shapes/zoo-cfg.ts";
import { VirtualClock } from "../virtual/virtual-clock.ts";
import { VirtualMember } from "../virtual/virtual-member.ts";
import { VirtualNetwork } from "../virtual/virtual-network.ts";
import { World } from "../world.ts";
import { differenceFromLog } from "./stream-equals-log.ts";
import { VirtualReader } from "./virtual-reader.ts";

/** The outcome of one seed. */
export interface FeedRun {
  /** The first violation, of the feed or of the ensemble. */
  readonly violation: string | undefined;
  /** The same seed always gives the same hash. */
  readonly hash: string;
  readonly epochs: number;
  readonly readers: readonly VirtualReader[];
  /** The committed txns, as the simulator has seen them on disks and links. */
  readonly log: readonly Uint8Array[];
}

/** The time after the last fault within which every reader must have received all events. */
const RECOVERY_MS = 60_000;
/** The minimum wait, during which the ensemble commits or discards the outstanding txns. */
const SETTLE_MS = 6_000;

const ACTIONS: readonly WorkloadAction[] = [
  async ({ client }) => void (await client.setAcl("/shared", OPEN_ACL)),
  async ({ client }) => void (await client.multi([op.set("/shared", "never"), op.delete("/missing")])),
  async ({ client, name }) =>
    void (await client.multi([
      op.create("/q/brief"),
      op.set("/q", name),
      op.set("/q/brief", null),
      op.delete("/q/brief"),
    ])),
];

function feedLimitsOf(seed: number): FeedLimits {
  // Small limits make readers fall back to the logs, and split pages in the middle of txns and states.
  const small = {
    recentBytesMax: 8_000,
    historicalReadBytesMax: 30_000,
    historicalBytesMax: 100_000,
    pageBytesMax: 1_500,
    walksMax: 1,
  };
  return seed % 3 === 0 ? FEED_LIMITS : { ...FEED_LIMITS, ...small };
}

/** Runs production servers, writers and readers of the change feed under the faults of a seed. */
export async function runFeed(seed: number, faultsMs = 15_000): Promise<FeedRun> {
  const { clock, trace, world, members, clients, nemesis } = setUp(seed);
  const readers = [
    new VirtualReader("/", true),
    new VirtualReader("/q", true),
    new VirtualReader("/shared", false),
  ];
  for (const member of members) member.start();
  await clock.runUntil(clients[0]!.prepare());
  for (const client of clients) void client.run();
  for (const [index, reader] of readers.entries())
    reader
      .run(clients[index % 2]!.client, createPrng(seed * 16 + index), clock)
      .catch((error) => world.fail("feed", String(error)));
  nemesis.start();
  await clock.advance(faultsMs);
  nemesis.stop();
  for (const client of clients) client.stop();
  // The end of this client's session deletes several znodes in one txn.
  clients[2]!.kill();
  for (const reader of readers) reader.isFaultFree = true;
  const log = () => world.history.committed.map(({ bytes }) => bytes);
  let difference: string | undefined = "";
  for (let left = RECOVERY_MS; left > 0 && difference !== undefined; left -= SETTLE_MS) {
    await clock.advance(SETTLE_MS);
    difference = readers.map((reader) => differenceFromLog(reader, log())).find(Boolean);
  }
  if (difference !== undefined) world.fail("stream equals log", difference);
  // Nothing is purged here, so only a sync by snapshot leaves a gap in a server's logs.
  if (!world.syncs.has("SNAP") && readers.some(({ forcedResets }) => forcedResets > 0))
    world.fail("stream equals log", "a reader was reset although the logs are complete");
  const violation = world.violation && JSON.stringify(world.violation);
  for (const each of [...members, ...clients]) each.kill();
  return { violation, hash: trace.hash, epochs: world.history.epochs, readers, log: log() };
}

function setUp(seed: number) {
  const clock = new VirtualClock();
  const nowMs = (): number => clock.now().elapsedMs;
  const shape = { ...shapeOf(seed, 3), settings: ["history.admitAllClients=true"] };
  const membership = membershipTextOf(shape);
  const servers = [...shape.voters, ...shape.observers];
  const trace = new Trace(nowMs);
  const world = new World({ membership, checkers: allCheckers(), trace, nowMs });
  const network = new VirtualNetwork({ clock, rng: createPrng(seed * 3 + 1), tap: world });
  const shared = { clock, network, world };
  const ended = (member: VirtualMember): void => nemesis.restartLater(member);
  const members = servers.map(
    (sid) =>
      new VirtualMember({
        ...shared,
        sid,
        seed,
        ended,
        config: zooCfgOf(sid, membership, shape),
        mayBeNonMember: false,
        feedLimits: feedLimitsOf(seed),
      }),
  );
  const clients = [1, 2, 3].map(
    (n) =>
      new WorkloadClient({
        ...shared,
        name: `c${n}`,
        servers,
        seed: seed * 8 + n,
        sessionTimeoutMs: 4000,
        thinkMs: 150,
        actions: ACTIONS,
      }),
  );
  const nemesis: Nemesis = new Nemesis({
    rng: createPrng(seed * 3 + 2),
    clock,
    network,
    members,
    clients,
    trace,
    pauseMs: 900,
  });
  return { clock, trace, world, members, clients, nemesis };
}
