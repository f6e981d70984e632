import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  type ServerKind,
  type ServerProcess,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";
import { compareWithApache } from "../support/apache-answers.ts";
import { COMMON_CONFIG, SUBJECT } from "../support/suite.ts";
import { type CliResult, type CliStep, ZkCli, zkCliScript } from "../support/zk-cli.ts";
import { CLI_SCRIPTS } from "./zk-cli-scripts.ts";

const KINDS: readonly ServerKind[] = [SUBJECT, "apache-3.8"];
const CONFIG = { ...COMMON_CONFIG, enforceQuota: true };

async function runOn(kind: ServerKind, steps: readonly CliStep[]): Promise<CliResult[]> {
  const subject = await startServerProcess(kind, { config: CONFIG });
  const cli = await ZkCli.start(subject.address);
  try {
    const answers: CliResult[] = [];
    for (const step of steps) answers.push(await cli.type(step));
    await cli.quit();
    return answers;
  } finally {
    cli.kill();
    await subject.dispose();
  }
}

describe("Apache's zkCli 3.8 prints the same output on our server and on Apache 3.8", () => {
  test.each(CLI_SCRIPTS)("%s", async (_name, steps) => {
    const ours = await runOn(SUBJECT, steps);
    await compareWithApache(
      () => runOn("apache-3.8", steps),
      (theirs) => expect(ours).toEqual(theirs),
    );
    expect(ours.flatMap((answer) => answer.printed).length).toBeGreaterThan(steps.length / 2);
  });
});

if (IS_FULL_TIER)
  describe("zkCli.sh of the package, one command at a time", () => {
    let subjects: ServerProcess[] = [];

    beforeAll(async () => {
      subjects = await Promise.all(KINDS.map((kind) => startServerProcess(kind, { config: CONFIG })));
    });

    afterAll(async () => {
      await Promise.all(subjects.map((subject) => subject.dispose()));
    });

    test.each([
      ["create -s /one-", "data"],
      ["create /two", "2"],
      ["get -s /two"],
      ["set -v 0 /two three"],
      ["set -v 0 /two four"],
      ["ls -R /"],
      ["delete /none"],
      ["stat /zookeeper/config"],
      ["create -e /gone-with-the-session x"],
      ["ls /"],
    ])("%s", async (...typed) => {
      const args = typed.flatMap((part) => part.split(" "));
      const shots = await Promise.all(subjects.map((subject) => zkCliScript(subject.address, args)));
      expect(shots[0]).toEqual(shots[1]);
      expect(shots[0]!.printed.length).toBeGreaterThan(0);
    });
  });
