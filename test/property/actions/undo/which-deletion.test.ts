// `undo PATH` on generated applications with one mistaken deletion. Run one seed with `-t "seed 17$"`.
import { describe, expect, test } from "vitest";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import {
  type Attempt,
  isWithinLimits,
  playRounds,
  type Round,
} from "../../../support/history/undo/oracle.ts";
import { IS_FULL_TIER } from "../../../support/suites/tiers.ts";

const UNCLEAR = "unclear which deletion";
const seeds = (inCi: number, inFull: number): number[] =>
  Array.from({ length: IS_FULL_TIER ? inFull : inCi }, (_, at) => at + 1);

const report = ({ scenario }: Round, { faults, out, err }: Attempt): string =>
  `${JSON.stringify(scenario.story)}\n${out}${err}${faults.join("\n")}`;

describe("a script", () => {
  test.each(seeds(30, 600))("seed %i", async (seed) => {
    let restoredJobs: [string, string][] = [];
    await playRounds(seed, runMenagerie, async (round) => {
      const attempt = await round.attempt(["--yes"]);
      expect(
        attempt.verdict !== "wrong" || isWithinLimits(round, attempt.faults),
        report(round, attempt),
      ).toBe(true);
      if (attempt.err.includes(UNCLEAR))
        expect([attempt.verdict, attempt.err]).toEqual([
          "refused",
          expect.stringContaining("\n  menagerie undo "),
        ]);
      const tree = await round.scenario.tree();
      const isRerun = ([path, value]: [string, string]) =>
        attempt.faults.includes(`revived ${path}`) && tree.get(path) === value;
      expect(restoredJobs.filter(isRerun), report(round, attempt)).toEqual([]);
      restoredJobs = [...tree].filter(
        ([path, value]) => path.includes("/job-") && round.losses.get(path)?.values.includes(value),
      );
      return attempt;
    });
  });
});

describe("a person who picks each deletion whose plan restores only lost znodes", () => {
  test.each(seeds(8, 200))("seed %i", async (seed) => {
    await playRounds(seed, runMenagerie, async (round) => {
      const { err } = await round.attempt(["--dry-run"], async () => "q");
      const picks: string[] = [];
      for (const [, number = ""] of err.matchAll(/^ *(\d+)\. /gm)) {
        const { out } = await round.attempt(["--dry-run", "--partial"], async () => number);
        const values = [...out.matchAll(/^create (\S+)\n(?: {2}\w.*\n)*(?: {2}\+ (v\d+))?/gm)];
        const isLost = ([, path, data = ""]: RegExpMatchArray): boolean =>
          round.losses.get(path!)?.values.some((value) => value?.startsWith(`${data} `)) ??
          (data === "" &&
            !path!.endsWith("/held") &&
            (round.scenario.story.hasContainers ||
              [...round.losses.keys()].some((lost) => lost.startsWith(`${path}/`))));
        if (values.length > 0 && values.every(isLost)) picks.push(number);
      }
      const answer = async (query: string) => (query.startsWith("Which") ? picks.join(" ") || "q" : "y");
      const attempt = await round.attempt(["--partial"], answer);
      // A long list leaves out deletions, and one session may have mixed the mistake with other deletes.
      const isIncomplete = /more deletions?,/.test(err) || round.scenario.justBefore.length > 0;
      const faults = attempt.faults.filter((fault) => !(isIncomplete && fault.startsWith("missing")));
      if (!isWithinLimits(round, faults)) expect(faults, report(round, attempt)).toEqual([]);
      return attempt;
    });
  });
});
