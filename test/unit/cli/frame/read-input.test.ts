import { mkdtempDisposable, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readInputStream } from "../../../../src/cli/frame/read-input.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";

const MIB = 1024 * 1024;

test("import refuses a file by its size", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "read-input-"));
  const file = join(directory.path, "large.json");
  await writeFile(file, "");
  await truncate(file, 520 * MIB);
  const { code, err } = await runMenagerie(["import", file]);
  expect(code).not.toBe(0);
  expect(err).toContain(`Cannot read ${file}: it has more than 512 MiB`);
});

test("an endless pipe is read only up to the limit", async () => {
  const chunk = new Uint8Array(MIB);
  async function* endless() {
    for (;;) yield chunk;
  }
  await expect(readInputStream(endless())).rejects.toThrow("more than 512 MiB");
});
