import crypto from "node:crypto";
import { expect, test } from "vitest";
import { ChangingSource } from "../../../sim/backup/changing-source.ts";
import { openArchive } from "../../../src/backup/open-archive.ts";
import { restoreBackup } from "../../../src/backup/restore-backup.ts";
import { takeBackup } from "../../../src/backup/take-backup.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { writeAtomically } from "../../../src/storage/directory/atomic-file.ts";
import { newDisk } from "../../support/data/storage.ts";
import { replace } from "../../support/replace.ts";

const WARNING = [expect.stringContaining("Only the first line")];

function location() {
  const ports = { disk: newDisk(), rng: createPrng(1) };
  const source = new ChangingSource(createPrng(1)).write(2);
  async function open(text: string) {
    await writeAtomically(ports.disk, "/", "key", Buffer.from(text));
    return openArchive({ location: "/b", passwordFile: "/key" }, ports);
  }
  return {
    open,
    warningsWith: async (text: string) => (await takeBackup(source, await open(text), ports.rng)).warnings,
  };
}

test.each(["-----BEGIN PRIVATE KEY-----", "# The backups", "{", "[default]"])(
  "a password file that begins with %s cannot encrypt a new location",
  (header) =>
    expect(location().warningsWith(`${header}\r\ns3cr3t\r\n`)).rejects.toMatchObject({ kind: "password" }),
);

test("such a file still opens an existing location, but adds no backup to it", async () => {
  const { open, warningsWith } = location();
  expect(await warningsWith("{\n \n")).toEqual([]);
  await expect(warningsWith("{\ns3cr3t\n}")).rejects.toMatchObject({ kind: "password" });
  expect((await restoreBackup(await open("{\ns3cr3t\n}"))).position.zxid).toBeGreaterThan(0);
});

test("a password with notes below it is accepted with a warning", async () => {
  expect(await location().warningsWith("#s3cr3t\nowner: operations\n")).toEqual(WARNING);
});

test("in FIPS mode, reading and writing encrypted backups fail with the reason", async () => {
  const [used, unused] = [location(), location()];
  await used.warningsWith("s3cr3t");
  replace(crypto, "getFips", () => 1);
  replace(crypto, "scrypt", () => {
    throw new Error("unsupported");
  });
  const reason = { kind: "password", message: expect.stringContaining("FIPS mode") };
  await expect(restoreBackup(await used.open("s3cr3t"))).rejects.toMatchObject(reason);
  await expect(unused.warningsWith("s3cr3t")).rejects.toMatchObject(reason);
  expect(await (await unused.open("s3cr3t")).store.list()).toEqual([]);
});
