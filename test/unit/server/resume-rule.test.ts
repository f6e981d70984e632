import { expect, test } from "vitest";
import {
  mayResume,
  type SuspectedLoss,
  type VoterState,
} from "../../../src/server/ensemble/repair/resume-rule.ts";
import { zx } from "../../support/data/storage.ts";
import { membershipOf } from "../../support/zab/ensemble-defaults.ts";

const STATES = {
  absent: undefined,
  empty: { kind: "empty", lastZxid: zx(0) },
  abstaining: { kind: "abstaining", lastZxid: zx(-1) },
  lagging: { kind: "intact", lastZxid: zx(3) },
  current: { kind: "intact", lastZxid: zx(9) },
  damaged: { kind: "damaged", lastZxid: zx(9) },
  longer: { kind: "doubtful", lastZxid: zx(9) },
  shorter: { kind: "doubtful", lastZxid: zx(3) },
} satisfies Record<string, VoterState | undefined>;

test.each<[SuspectedLoss, keyof typeof STATES, keyof typeof STATES, string]>([
  ["torn", "lagging", "absent", "soon"],
  ["torn", "empty", "absent", "soon"],
  ["torn", "lagging", "damaged", "soon"],
  ["torn", "lagging", "lagging", "soon"],
  ["torn", "shorter", "absent", "soon"],
  ["torn", "longer", "lagging", "no"],
  ["torn", "current", "lagging", "no"],
  ["torn", "absent", "absent", "no"],
  ["torn", "abstaining", "absent", "no"],
  ["lost-flush", "lagging", "absent", "late"],
  ["lost-flush", "lagging", "abstaining", "soon"],
  ["lost-flush", "lagging", "damaged", "no"],
  ["zeroed", "empty", "empty", "soon"],
  ["zeroed", "empty", "absent", "no"],
  ["zeroed", "lagging", "empty", "no"],
  ["unknown", "lagging", "absent", "no"],
  ["unknown", "lagging", "empty", "late"],
  ["unknown", "empty", "empty", "soon"],
  ["digest", "shorter", "shorter", "late"],
  ["digest", "shorter", "lagging", "no"],
  ["digest", "shorter", "absent", "no"],
])("a member with %s data and the peers %s and %s resumes: %s", (kind, second, third, expected) => {
  const voters = new Map<number, VoterState>();
  for (const [index, name] of [second, third].entries())
    if (STATES[name]) voters.set(index + 2, STATES[name]);
  const view = { committed: membershipOf(3), lastSeen: null };
  expect(mayResume({ sid: 1, suspectedLoss: kind, lastZxid: zx(5), committed: zx(5), view, voters })).toBe(
    expected,
  );
});
