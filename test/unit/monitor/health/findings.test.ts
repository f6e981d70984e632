import { expect, test } from "vitest";
import { FourLetterWordRejectedError } from "../../../../src/monitor/commands.ts";
import { runChecks } from "../../../../src/monitor/health/check.ts";
import { condition } from "../../../../src/monitor/health/conditions.ts";
import { gapsOf } from "../../../../src/monitor/health/gaps.ts";
import { headlinesOf } from "../../../../src/monitor/health/headlines.ts";
import { unknownSetup } from "../../../../src/monitor/health/read-server.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

const CHECK = condition("response-near-limit");

test.each([
  [10, []],
  [11, ["There are 1 more."]],
])("a finding lists ten of %i distinct problems", (count, rest) => {
  const problems = Array.from({ length: count }, (_, at) => `Problem ${at}.`);
  const [finding] = runChecks([{ ...CHECK, find: () => [...problems, ...problems] }], {});
  expect(finding!.problems).toEqual([...problems.slice(0, 10), ...rest]);
});

test("a headline merges only the problems that every member has", () => {
  const members = ["a", "b", "c"].map((name) => serverReport({ name }));
  const problems = ["a: Large.", "a: Slow.", "b: Large.", "b: Slow.", "c: Large."];
  expect(headlinesOf([{ ...CHECK, problems }], members)).toMatchObject([
    { title: "Every server: Large (and 2 more)", parts: { details: "a: Slow. b: Slow." } },
  ]);
});

test("gaps group the members by their reason, and count those of the largest membership", () => {
  const rejected = new FourLetterWordRejectedError();
  const { isPending: _, ...setup } = unknownSetup();
  const servers = [rejected, new Error("reset"), rejected].map((failure, at) => ({
    ...setup,
    ...serverReport({ name: `zk${at}` }),
    time: 0,
    wordFailures: new Map([["mntr", failure]]),
    membership: membershipOf(at === 1 ? 5 : 3),
  }));
  expect([...gapsOf(servers)].filter((gap) => /metrics|members/.test(gap))).toEqual([
    expect.stringContaining("of zk0, zk2. Add mntr"),
    expect.stringContaining("of zk1. The query mntr failed (reset)"),
    expect.stringContaining("2 of the 5 members"),
  ]);
});
