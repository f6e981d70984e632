import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { RULES_PATH } from "../../../src/protocol/rules.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { named } from "../../support/core/rule-fixture.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { treeErrors } from "../../support/ensemble/ensemble-verdict.ts";
import { PROGRAMS, peers } from "../support/peers.ts";
import { untilLogsAreEqual } from "./equal-logs.ts";

/** The error codes that kazoo gets for a read, a write and a multi in /kafka, without losing its session. */
async function kazoo(address: string, ...login: string[]): Promise<number[]> {
  const { stdout } = await promisify(execFile)(
    "python3",
    [join(PROGRAMS, "python/rules.py"), address, ...login],
    {
      env: { ...process.env, PYTHONPATH: peers().pythonPath },
    },
  );
  const lines = stdout.trim().split("\n");
  expect(lines.pop()).toBe("same session True");
  return lines.map((line) => Number(line.split(" ")[1]));
}

test("rules hold for kazoo beside an Apache member, and Apache's clients cannot change them", async () => {
  await using ensemble = await EnsembleProcesses.start(
    { members: ["menagerie", "apache-3.9", "menagerie"] },
    3,
  );
  const ours = ensemble.member(1).address;
  const apache = ensemble.member(2).address;
  const run = (line: string) =>
    runMenagerie([...line.split(" "), "--server", ensemble.connectString], {
      variables: { MENAGERIE_AUTH: "root:s3cr3t" },
    });
  await runMenagerie(["init-admin", "root", "--server", ours], {
    readInput: async () => Buffer.from("s3cr3t\n"),
  });
  await run("create /kafka");
  expect(await run(`rule add subtree /kafka write=${named("kafka")}`)).toMatchObject({
    code: 0,
    err: expect.stringContaining(`${apache} is an Apache server`),
  });
  expect((await run("doctor")).out).toContain("rules-not-enforced");
  // Our leader rejects what Apache forwards.
  for (const address of [ours, apache]) expect(await kazoo(address)).toEqual([0, -102, -102]);
  expect(await kazoo(apache, "kafka:s3cr3t")).toEqual([0, 0, 0]);

  await untilLogsAreEqual(ensemble);
  await ensemble.kill(1, 2, 3);
  await ensemble.startMembers(1, 2);
  expect((await ensemble.leader()).sid).toBe(2);
  // Our follower rejects what Apache's leader would accept.
  expect(await kazoo(ours)).toEqual([0, -102, -102]);
  expect(await kazoo(ours, "kafka:s3cr3t")).toEqual([0, 0, 0]);
  {
    await using stranger = await connect(apache, { auth: [{ scheme: "digest", auth: "root:guess" }] });
    const rule = `${RULES_PATH}/rule-0000000000`;
    const attempts = [
      () => stranger.get(rule),
      () => stranger.set(rule, ""),
      () => stranger.delete(rule),
      () => stranger.delete(RULES_PATH),
      () => stranger.create(`${RULES_PATH}/own`),
      () => stranger.create(`${RULES_PATH}-report`),
    ];
    for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject({ code: "NOAUTH" });
  }
  expect((await run("rule add identity digest:kafka block")).code).toBe(0);
  expect((await kazoo(ours, "kafka:s3cr3t")).slice(0, 2)).toEqual([-102, -102]);
  expect((await run("rule remove 0 1")).code).toBe(0);
  expect(await kazoo(ours)).toEqual([0, 0, 0]);
  await ensemble.startMembers(3);
  expect(await treeErrors(ensemble)).toEqual([]);
}, 240_000);
