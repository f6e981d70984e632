import { invariant } from "../../src/base/invariant.ts";
import { createPrng } from "../../src/base/prng.ts";
import { makeZxid } from "../../src/protocol/zxid.ts";
import { pick } from "../features/feature.ts";
import { DATA_DIRECTORY } from "../observe/durable-view.ts";
import { damageRecord, recordsOf } from "./record-damage.ts";
import { ScriptedCluster, type ScriptedClusterOptions } from "./scripted-cluster.ts";

/**
 * The experiment of "Protocol-Aware Recovery for Consensus-Based Storage" (CTRL, FAST 2018): three servers have the
 * same four committed log entries, and any of the twelve copies are damaged. Bit `4 * (sid - 1) + entry` of a case's
 * number says whether that copy is damaged.
 */
export const MATRIX_CASES = 4096;

const SERVERS = [1, 2, 3];
const ENTRIES = [0, 1, 2, 3];
const LOG = `${DATA_DIRECTORY}log.100000001`;
/** Several times initLimit, so that every timeout after which a server might give up has passed. */
const WAIT_MS = 8_000;

export interface MatrixResult {
  /** The smallest number of intact copies that any entry has. */
  readonly copies: number;
  /** `available`: every server has all four entries again, and a new write is committed. */
  readonly outcome: "available" | "unavailable" | "unsafe";
  /** The violation. Undefined if the ensemble is safe and, unless an entry has no copy left, available. */
  readonly failure: string | undefined;
}

type Files = ReadonlyMap<string, Uint8Array>;
let undamaged: Promise<Files[]> | undefined;

/** Runs one case. The seed chooses the kinds of damage, the timing, and a power failure during the repair. */
export async function runMatrixCase(number: number, options: ScriptedClusterOptions): Promise<MatrixResult> {
  const disks = await (undamaged ??= commitEntries());
  const seed = options.seed * MATRIX_CASES + number;
  const copies = Math.min(
    ...ENTRIES.map((entry) => SERVERS.filter((sid) => !isHit(number, sid, entry)).length),
  );
  return await ScriptedCluster.run({ ...options, seed }, async (cluster) => {
    startDamaged(cluster, disks, number, seed);
    const isAvailable = await becomesAvailable(cluster);
    const { violation } = cluster.world;
    if (violation !== undefined)
      return { copies, outcome: "unsafe", failure: `${violation.checker}: ${violation.message}` };
    if (copies === 0 && cluster.members.some(({ database }) => database !== undefined))
      return { copies, outcome: "unsafe", failure: "a server serves although an entry is lost" };
    const failure = isAvailable || copies === 0 ? undefined : "no service, although every entry has a copy";
    return { copies, outcome: isAvailable ? "available" : "unavailable", failure };
  });
}

function isHit(number: number, sid: number, entry: number): boolean {
  return ((number >> (ENTRIES.length * (sid - 1) + entry)) & 1) === 1;
}

/** Writes the entries (a session and three znodes) with a real client, and returns each server's files. */
function commitEntries(): Promise<Files[]> {
  return ScriptedCluster.run({ seed: 1 }, async (cluster) => {
    for (const member of cluster.members) member.start();
    const { client } = cluster.client();
    for (const path of ["/a", "/b", "/shared"])
      await cluster.clock.runUntil(client.create(path, { data: path }));
    await cluster.clock.advance(1000);
    return cluster.members.map(({ disk }) => {
      invariant(
        recordsOf(Buffer.from(disk.get(LOG)!)).length === ENTRIES.length,
        "a log without four entries",
      );
      const paths = disk.paths().filter((path) => path.startsWith(DATA_DIRECTORY));
      return new Map(paths.map((path) => [path, disk.get(path)!]));
    });
  });
}

function startDamaged(
  { members, world, clock }: ScriptedCluster,
  disks: Files[],
  number: number,
  seed: number,
): void {
  const rng = createPrng(seed);
  for (const { sid, disk } of members) {
    for (const [path, bytes] of disks[sid - 1]!) disk.put(path, bytes);
    world.becameDurable(sid);
  }
  invariant(world.commit(makeZxid(1, ENTRIES.length)) === undefined, "the entries are not in the logs");
  for (const member of members) {
    const log = Buffer.from(member.disk.get(LOG)!);
    const hit = recordsOf(log).filter((_, entry) => isHit(number, member.sid, entry));
    for (const record of hit) damageRecord(record, rng);
    if (hit.length > 0) world.damaged(member.sid);
    member.disk.put(LOG, log);
    clock.after(rng.below(600), () => member.start());
  }
  if (rng.below(3) === 0) pick(members, rng)!.powerFailsAt(rng.below(30), "reordered");
}

async function becomesAvailable(cluster: ScriptedCluster): Promise<boolean> {
  if (!(await cluster.settle(WAIT_MS))) return false;
  for (const { disk } of cluster.members) disk.cutPowerAt(Number.POSITIVE_INFINITY);
  const writer = cluster.client();
  void writer.repeat(100, () => writer.setShared().then(() => writer.stop()));
  return (
    (await cluster.advanceUntil(WAIT_MS, () => writer.acknowledged > 0)) && (await cluster.settle(WAIT_MS))
  );
}
