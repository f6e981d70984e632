import { expect, test } from "vitest";
import { BackupSimulation } from "../../sim/backup/backup-run.ts";
import type { VirtualDisk } from "../../sim/virtual/virtual-disk.ts";

const FIRST_SEED = Number(process.env.BACKUP_SEED ?? 1);
const SEEDS = Number(process.env.BACKUP_SEEDS ?? 8);

async function simulate(
  first: number,
  count: number,
  plantBug?: (disk: VirtualDisk) => void,
): Promise<number> {
  let interrupted = 0;
  for (let seed = first; seed < first + count; seed++) {
    const simulation = new BackupSimulation(seed);
    await simulation.run(plantBug).catch((cause) => {
      throw new Error(`BACKUP_SEED=${seed}: ${cause.message}`, { cause });
    });
    interrupted += simulation.interrupted;
  }
  return interrupted;
}

test("no fault damages an acknowledged backup", { timeout: 60_000 + SEEDS * 2000 }, async () => {
  expect(await simulate(FIRST_SEED, SEEDS)).toBeGreaterThanOrEqual(SEEDS);
});

test("the checks detect a directory that is not synced", async () => {
  const bug = (disk: VirtualDisk) => Object.assign(disk, { syncDirectory: async () => {} });
  await expect(simulate(1, 12, bug)).rejects.toThrow("is lost");
});

test("the checks detect a file that is not synced", async () => {
  const bug = (disk: VirtualDisk) => {
    const create = disk.create.bind(disk);
    disk.create = async (path) => Object.assign(await create(path), { sync: async () => {} });
  };
  await expect(simulate(1, 12, bug)).rejects.toThrow(/is (damaged|lost|cut)|does not belong here/);
});
