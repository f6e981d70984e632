import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { commandLineFacts, type Run, startingConfig } from "../support/release/command-lines.ts";
import { RELEASES, recordedLines } from "../support/release/releases.ts";
import { runMenagerieProcess } from "../support/release/stored-data.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

/** Lines that worked in 1b53b295 and failed in b222ed35. The earlier behaviour holds. */
const RESTORED =
  /^check DIR\/other\.cfg|-verbose create|^(get|get \/a --bogus|history \/a --last x) --server/;

it("the command lines of every release keep their exit codes, JSON fields and flags", async () => {
  const directory = temporaryDirectory("release");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "other.cfg"), startingConfig(directory));
  await using server = await startTestServer({ storage: "disk" });
  // The shell writes to the streams of its process.
  const run: Run = (args) => (args[0] === "cli" ? runMenagerieProcess(args) : runMenagerie(args));
  const today = new Set(await commandLineFacts(run, server.connectString, directory));
  for (const release of RELEASES) {
    const promised = recordedLines(release, "commands.txt").filter(
      // 1b53b295 had no `check --json`, and rejected the flag.
      (fact) =>
        fact !== "check DIR/other.cfg --json: exit code 1" &&
        (release.commit !== "b222ed35" || !RESTORED.test(fact)),
    );
    expect
      .soft(
        promised.filter((fact) => !today.has(fact)),
        release.commit,
      )
      .toEqual([]);
  }
});
