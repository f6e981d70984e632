// The records that a4340e95f added for wrong clocks and for holes. Its own code writes them, and today's reads them.
import { execFile } from "node:child_process";
import { cpSync, readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { BackupArchive, isReadable } from "../../src/backup/backup-archive.ts";
import { directoryStore } from "../../src/backup/locations/directory-store.ts";
import { openDataDirectory } from "../../src/storage/directory/data-directory.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import * as retention from "../../src/storage/set-aside/set-retention.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand, releasedModules } from "../support/release/released-code.ts";
import { RELEASES } from "../support/release/releases.ts";

const RELEASE = RELEASES.find(({ commit }) => commit === "a4340e95f")!;

it("the next backup repeats the last divergence", async () => {
  const [dataDir, restored, location] = [directoryWith(), directoryWith(), directoryWith()];
  const command = await releasedCommand(RELEASE.commit);
  const released = (...args: string[]) => promisify(execFile)(process.execPath, [command, ...args]);
  const lastPart = async () =>
    (await new BackupArchive(directoryStore(createNodeDisk(), location)).catalog()).findLast(isReadable)!;
  async function create(dataDir: string, path: string): Promise<void> {
    await using server = await startTestServer({ storage: "disk", dataDir });
    await using zk = await server.connect();
    await zk.create(path);
  }
  await create(dataDir, "/a");
  await released("backup", location, "--data-dir", dataDir);
  await released("restore", location, "--data-dir", restored, "--end-sessions");
  await create(restored, "/b");
  await released("backup", location, "--data-dir", restored, "--full");
  const { name, lastDivergence } = await lastPart();
  expect(lastDivergence).toBe(name);

  await create(restored, "/c");
  expect(await runMenagerie(["backup", location, "--data-dir", restored, "--full"])).toMatchObject({
    code: 0,
  });
  expect((await lastPart()).name).not.toBe(name);
  expect(await lastPart()).toMatchObject({ lastDivergence });
  expect(await runMenagerie(["backup", "verify", location])).toMatchObject({ code: 0 });
});

it("a set whose name lies in the future ages from the time in its file dated.MS", async () => {
  const dataDir = directoryWith();
  const release = await releasedModules<typeof retention>(RELEASE.commit, "storage/set-aside/set-retention");
  const folder = join(dataDir, "version-2");
  cpSync(join(RELEASE.recording, "tools/set-aside"), folder, { recursive: true });
  const setFiles = () => readdirSync(folder).filter((name) => name.startsWith("dropped."));
  for (const name of setFiles()) {
    const renamed = name.replace(/^dropped\.\d{4}/, "dropped.2999").replace(/doubtful$/, "uncommitted");
    renameSync(join(folder, name), join(folder, renamed));
  }
  const disk = createNodeDisk();
  const files = { disk, directory: await openDataDirectory({ disk, dataDir }) };
  onTestFinished(() => files.directory.release());
  const nowMs = Date.UTC(2100, 0);
  await release.purgeSets(files, nowMs);
  expect(setFiles()).toContainEqual(expect.stringContaining(`dated.${nowMs}`));

  expect(await retention.purgeSets(files, nowMs + retention.SET_AGE_MIN_MS - 1)).toEqual([]);
  await retention.purgeSets(files, nowMs + retention.SET_AGE_MIN_MS);
  expect(setFiles()).toEqual([]);
});
