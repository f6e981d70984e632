import { join } from "node:path";
import { expect, test } from "vitest";
import { modelOf } from "../../sim/backup/changing-source.ts";
import { openArchive } from "../../src/backup/open-archive.ts";
import { restoreBackup } from "../../src/backup/restore-backup.ts";
import { createPrng } from "../../src/base/prng.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import { zx } from "../support/data/storage.ts";

/** These files were written by `menagerie backup`. Every later release must read them, so never regenerate them. */
const VERSION_1 = join(import.meta.dirname, "vectors/backups/version-1");

test.each([
  ["directory", null],
  ["encrypted.backup", join(VERSION_1, "password.txt")],
])("format version 1 is restored: %s", async (name, passwordFile) => {
  const ports = { disk: createNodeDisk(), rng: createPrng(1) };
  const archive = await openArchive({ location: join(VERSION_1, name), passwordFile }, ports);
  const at = async (zxid: number) => modelOf((await restoreBackup(archive, { zxid: zx(zxid) })).database);
  expect([await at(3), await at(5), await at(9)]).toEqual([
    { "/config": "blue" },
    { "/config": "green" },
    { "/config": "green", "/größe": "42" },
  ]);
});
