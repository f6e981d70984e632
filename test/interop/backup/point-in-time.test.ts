import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { type Client, op } from "../../../src/client/index.ts";
import { snapshotNames } from "../../../src/storage/directory/file-names.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import type { SnapshotSink } from "../../../src/storage/snapshot/snapshot-port.ts";
import { readSnapshot } from "../../../src/storage/snapshot/snapshot-reader.ts";
import { menagerie, scratch, serveWithAdmin } from "./backup-world.ts";

const ZNODES = Number(process.env.BACKUP_ZNODES ?? 10_000);
const POINTS_IN_TIME = 20;
const BATCH = 100;
const FOLDERS = 100;
const ABSENT = -1;

const pathOf = (index: number) => `/f${index % FOLDERS}/${index}`;

/** An acknowledged multi. It wrote its own number to `BATCH` znodes in a row, and may have deleted one of them. */
interface Write {
  readonly zxid: number;
  readonly timeMs: number;
  readonly deleted: number;
}

/** What the client knows of each znode from the acknowledgements alone. */
class Model {
  readonly writtenBy = new Int32Array(ZNODES).fill(ABSENT);
  readonly versions = new Int32Array(ZNODES);

  apply(number: number, deleted: number): void {
    for (const index of indexesOf(number)) {
      this.versions[index] = this.writtenBy[index] === ABSENT ? 0 : this.versions[index]! + 1;
      this.writtenBy[index] = index === deleted ? ABSENT : number;
    }
  }
}

function indexesOf(number: number): number[] {
  return Array.from({ length: BATCH }, (_, at) => (number * BATCH + at) % ZNODES);
}

async function writeNext(zk: Client, writes: Write[], model: Model): Promise<void> {
  const number = writes.length;
  const indexes = indexesOf(number);
  const chosen = indexes[number % 97]!;
  const deleted = model.writtenBy[chosen] === ABSENT ? ABSENT : chosen;
  const changes = indexes.map((index) => {
    if (index === deleted) return op.delete(pathOf(index));
    const data = `${index} by ${number}`;
    return model.writtenBy[index] === ABSENT
      ? op.create(pathOf(index), { data })
      : op.set(pathOf(index), data);
  });
  const [, stat] = await Promise.all([zk.multi([op.set("/", ""), ...changes]), zk.exists("/")]);
  writes.push({ zxid: stat!.mzxid, timeMs: stat!.mtime, deleted });
  model.apply(number, deleted);
}

/** Compares the data, version, mzxid and mtime of every znode in a restored directory with the model. */
async function expectData(dataDir: string, writes: readonly Write[]): Promise<void> {
  const model = new Model();
  for (const [number, { deleted }] of writes.entries()) model.apply(number, deleted);
  let found = 0;
  const node: SnapshotSink["node"] = (path, data, _acl, { version, mzxid, mtime }) => {
    const index = Number(path.split("/")[2]);
    if (Number.isNaN(index)) return;
    found++;
    const number = model.writtenBy[index]!;
    const write = writes[number];
    const isRight = version === model.versions[index] && mzxid === write?.zxid && mtime === write.timeMs;
    if (!isRight || Buffer.from(data!).toString() !== `${index} by ${number}`)
      throw new Error(`${path} differs`);
  };
  const directory = join(dataDir, "version-2");
  const sink = { node, session() {}, acl() {}, digest() {} };
  await readSnapshot(snapshotNames(readdirSync(directory))[0]!, sink, { disk: createNodeDisk(), directory });
  expect(found).toBe(model.writtenBy.filter((number) => number !== ABSENT).length);
}

test(`backups of ${ZNODES} changing znodes restore to ${POINTS_IN_TIME} random points in time`, {
  timeout: 3_600_000,
}, async () => {
  const backups = scratch();
  const target = scratch();
  const { zk, admin } = await serveWithAdmin();
  const writes = [] as Write[];
  const model = new Model();
  const round = Math.ceil(ZNODES / BATCH);
  await zk.multi(Array.from({ length: FOLDERS }, (_, at) => op.create(`/f${at}`)));
  while (writes.length < round) await writeNext(zk, writes, model);

  const zxids: number[] = [];
  for (const flags of [[], [], ["--full"], []]) {
    let isDone = false;
    const backup = menagerie(["backup", backups, "--json", ...admin, ...flags]).finally(() => {
      isDone = true;
    });
    // The client never pauses, and it changes every znode at least once between the first backup and the last.
    const keepWriting = async () => {
      while (!isDone) await writeNext(zk, writes, model);
      const first = writes.findIndex(({ zxid }) => zxid === zxids[0]);
      while (zxids.length === 2 && writes.length <= first + round) await writeNext(zk, writes, model);
    };
    const { zxid, warnings } = JSON.parse((await Promise.all([backup, keepWriting()]))[0]);
    expect(warnings).toEqual([]);
    zxids.push(Number(zxid));
  }

  const covered = writes.filter(({ zxid }) => zxid > zxids[0]! && zxid <= zxids.at(-1)!);
  expect(covered.length).toBeGreaterThanOrEqual(round);
  // Other writes can share the millisecond in which the backups begin or end.
  const inside = covered.filter(
    ({ timeMs }) => timeMs > covered[1]!.timeMs && timeMs < covered.at(-1)!.timeMs,
  );
  const rng = createPrng(ZNODES);
  for (let count = 0; count < POINTS_IN_TIME; count++) {
    const point = inside[rng.below(inside.length)]!;
    const by = count % 2 === 0 ? "zxid" : "timeMs";
    const at = by === "zxid" ? `${point.zxid}` : new Date(point.timeMs).toISOString();
    await menagerie(["restore", backups, "--at", at, "--data-dir", target, "--keep-sessions"]);
    await expectData(
      target,
      writes.filter((write) => write[by] <= point[by]),
    );
    rmSync(join(target, "version-2"), { recursive: true });
  }
  console.log(
    `${POINTS_IN_TIME} moments among ${covered.length * BATCH} changes of ${ZNODES} znodes equal the model`,
  );
});
