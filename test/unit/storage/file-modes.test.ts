import { chmodSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { writeAtomically } from "../../../src/storage/directory/atomic-file.ts";
import { createNodeDisk } from "../../../src/storage/node-disk.ts";
import { replaceFiles } from "../../../src/tools/certs/private-files.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

test.each(["600", "660", "440"])("a rewritten file keeps the mode %s", async (mode) => {
  const directory = temporaryDirectory("modes");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "file");
  writeFileSync(path, "old");
  chmodSync(path, mode);
  await writeAtomically(createNodeDisk(), directory, "file", Buffer.from("new"));
  replaceFiles(directory, { file: "newer" });
  expect((statSync(path).mode & 0o777).toString(8)).toBe(mode);
});
