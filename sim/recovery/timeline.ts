import { invariant } from "../../src/base/invariant.ts";
import { recordsOf } from "../damage/record-damage.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { DATA_DIRECTORY } from "../observe/durable-view.ts";

/** The files of a data directory, by name. */
export type Files = Map<string, Buffer>;

/** One txn of the timeline. */
export interface TimelineTxn {
  /** The path of the znode that it creates, or a label if it opens or closes a session. */
  readonly id: string;
  readonly epoch: number;
  /** The log file that holds it, its position there, and its bytes. */
  readonly file: string;
  readonly offset: number;
  readonly frame: Buffer;
}

/** The batches of txns in each of the three epochs. Batch `f` counts as never acknowledged. */
const EPOCHS = [["a"], ["b", "c"], ["d", "e", "f"]] as const;
export type Batch = (typeof EPOCHS)[number][number];

/** What happened to the ensemble before the faults. */
export interface RecoveryTimeline {
  readonly txns: readonly TimelineTxn[];
  /** Returns a copy of a member's files as they were after this batch. */
  filesAfter(batch: Batch): Files;
  txn(id: string): TimelineTxn;
}

const WRITES_PER_BATCH = 3;
/** Larger than what a write cache can lose, so that zeros before it cannot be a torn write. */
const LARGE_WRITE = "/d3";
const SETTLE_MS = 10_000;
let recorded: Promise<RecoveryTimeline> | undefined;

/** The data of a znode. It is unique, so a search for it shows whether a file holds the write. */
export function dataOf(path: string): string {
  return `<${path}>`.padEnd(path === LARGE_WRITE ? 40_000 : 400, "x");
}

export function isWrite(id: string): boolean {
  return id.startsWith("/");
}

export function isAcknowledged(id: string): boolean {
  return !/^(\/|open |close )f/.test(id);
}

/** Writes all batches through a client to a real three-server cluster, once per process. */
export function recordTimeline(): Promise<RecoveryTimeline> {
  recorded ??= ScriptedCluster.run({ seed: 1 }, async (cluster) => {
    const images = new Map<Batch, Files>();
    const ids: string[] = [];
    for (const batches of EPOCHS) {
      for (const member of cluster.members) member.kill();
      for (const member of cluster.members) member.start();
      invariant(await cluster.settle(SETTLE_MS), "the trio does not serve");
      for (const batch of batches) {
        ids.push(`open ${batch}`, ...(await writeBatch(cluster, batch)), `close ${batch}`);
        images.set(batch, filesOf(cluster, 1));
      }
    }
    const txns = txnsIn(images.get("f")!, ids);
    return {
      txns,
      filesAfter: (batch) =>
        new Map([...images.get(batch)!].map(([name, bytes]) => [name, Buffer.from(bytes)])),
      txn: (id) => txns.find((txn) => txn.id === id)!,
    };
  });
  return recorded;
}

export function filesOf({ members }: ScriptedCluster, sid: number): Files {
  const { disk } = members[sid - 1]!;
  const paths = disk.paths().filter((path) => path.startsWith(DATA_DIRECTORY));
  return new Map(paths.map((path) => [path.slice(DATA_DIRECTORY.length), Buffer.from(disk.get(path)!)]));
}

async function writeBatch(cluster: ScriptedCluster, batch: Batch): Promise<string[]> {
  const { client } = cluster.client();
  const paths = Array.from({ length: WRITES_PER_BATCH }, (_, at) => `/${batch}${at + 1}`);
  for (const path of paths) await cluster.clock.runUntil(client.create(path, { data: dataOf(path) }));
  await cluster.clock.runUntil(client.close());
  await cluster.clock.advance(200);
  return paths;
}

function txnsIn(files: Files, ids: readonly string[]): TimelineTxn[] {
  const records = EPOCHS.flatMap((_, index) => {
    const file = `log.${index + 1}00000001`;
    const log = files.get(file)!;
    return recordsOf(log).map((frame) => ({
      epoch: index + 1,
      file,
      offset: frame.byteOffset - log.byteOffset,
      frame,
    }));
  });
  invariant(records.length === ids.length, "the logs have other txns than the client has caused");
  return records.map((record, at) => ({ id: ids[at]!, ...record }));
}
