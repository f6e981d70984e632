// `undo PATH` on generated applications with one mistaken deletion. Run one seed with `-t "seed 17$"`.
import { readFileSync } from "node:fs";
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
const RELEASED = readFileSync(new URL("../../../golden/vectors/undo-0.9.0.txt", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => line.split(" "))
  .map(([seed, ...attempts]) => [Number(seed), attempts.map((each) => each.split(":"))] as const);
const seeds = (inCi: number, inFull: number) => RELEASED.slice(0, IS_FULL_TIER ? inFull : inCi);

const closingLine = ({ out }: Attempt): string => out.trim().split("\n").at(-1)!;
const report = ({ scenario }: Round, { faults, out, err }: Attempt): string =>
  `${JSON.stringify(scenario.story)}\n${out}${err}${faults.join("\n")}`;

describe("a script", () => {
  test.each(seeds(80, 600))("seed %i", async (seed, released) => {
    let isLikeRelease = true;
    let restoredJobs: [string, string][] = [];
    const attempts = await playRounds(seed, runMenagerie, async (round, position) => {
      const [verdict, digest] = (isLikeRelease && released[position]) || [];
      let attempt = await round.attempt(["--yes", "--no-guess"]);
      expect(
        attempt.verdict !== "wrong" || isWithinLimits(round, attempt.faults),
        report(round, attempt),
      ).toBe(true);
      if (attempt.err.includes(UNCLEAR)) {
        expect([attempt.verdict, attempt.err]).toEqual([
          "refused",
          expect.stringContaining("`menagerie undo --from"),
        ]);
        attempt = await round.attempt(["--yes"]);
        if (attempt.verdict !== "refused") expect(closingLine(attempt)).toContain("This was a guess");
        // The release has run some restored jobs again, which is now refused.
        const isCorrected = verdict === "wrong" && attempt.err.includes("Some were restored before");
        if (digest !== undefined && !isCorrected) expect(attempt.digest, report(round, attempt)).toBe(digest);
      }
      if (verdict === "right") expect(attempt.verdict, report(round, attempt)).toBe("right");
      const tree = await round.scenario.tree();
      const isRerun = ([path, value]: [string, string]) =>
        attempt.faults.includes(`revived ${path}`) && tree.get(path) === value;
      expect(restoredJobs.filter(isRerun), report(round, attempt)).toEqual([]);
      restoredJobs = [...tree].filter(
        ([path, value]) => path.includes("/job-") && round.losses.get(path)?.values.includes(value),
      );
      isLikeRelease &&= attempt.digest === digest;
      return attempt;
    });
    expect(attempts.length > 0).toBe(released.length > 0);
  });
});

describe("a person who picks each deletion whose plan restores only lost znodes", () => {
  test.each(seeds(20, 200))("seed %i", async (seed) => {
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
