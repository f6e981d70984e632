import { closeSync, writeSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { ScriptEnvironment } from "../../../src/cli/installation/script-environment.ts";
import { openOutFile } from "../../../src/cli/process/out-file.ts";
import { directoryWith, filesIn } from "../../support/cli/directories.ts";

test("each start gets a new output file, and keeps the earlier ones", () => {
  const logDir = join(directoryWith(), "logs");
  for (const text of ["first", "second", "third"]) {
    const descriptor = openOutFile({ logDir, outFile: join(logDir, "zk.out") } as ScriptEnvironment);
    writeSync(descriptor, text);
    closeSync(descriptor);
  }
  expect(filesIn(logDir)).toEqual({ "zk.out": "third", "zk.out.1": "second", "zk.out.2": "first" });
});
