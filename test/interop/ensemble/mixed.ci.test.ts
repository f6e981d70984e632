import { describe, expect, it } from "vitest";
import { RecordedWorkload } from "../../support/consistency/recorded-workload.ts";
import { EnsembleProcesses, type MemberOptions } from "../../support/ensemble/ensemble.ts";
import { verdict } from "../../support/ensemble/ensemble-verdict.ts";
import type { ServerKind } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { APACHE_KINDS, APACHE_MATRIX, SUBJECT } from "../support/suite.ts";

interface Mix {
  readonly name: string;
  /** In sid order. The last participant leads. */
  readonly members: (apache: ServerKind) => readonly (ServerKind | MemberOptions)[];
  readonly releases: readonly ServerKind[];
}

const observer = (kind: ServerKind): MemberOptions => ({ kind, role: "observer" });

const MIXES: readonly Mix[] = [
  {
    name: "ours leads two of Apache's",
    members: (apache) => [apache, apache, SUBJECT],
    releases: ["apache-3.8", ...inFullTier("apache-3.9")],
  },
  {
    name: "ours leads one of Apache's and one of ours",
    members: (apache) => [apache, SUBJECT, SUBJECT],
    releases: inFullTier("apache-3.9"),
  },
  {
    name: "Apache's leads two of ours",
    members: (apache) => [SUBJECT, SUBJECT, apache],
    releases: ["apache-3.8", ...inFullTier("apache-3.9")],
  },
  {
    name: "Apache's leads one of ours and one of its own",
    members: (apache) => [SUBJECT, apache, apache],
    releases: inFullTier("apache-3.9"),
  },
  {
    name: "ours leads, with observers of both kinds",
    members: (apache) => [apache, apache, SUBJECT, observer(apache), observer(SUBJECT)],
    releases: APACHE_MATRIX,
  },
  {
    name: "Apache's leads, with observers of both kinds",
    members: (apache) => [SUBJECT, SUBJECT, apache, observer(SUBJECT), observer(apache)],
    releases: APACHE_MATRIX,
  },
];

/** Under load on all members, kills and restarts the leader and then a follower. Afterwards all must agree. */
async function lifeOf(members: readonly (ServerKind | MemberOptions)[]): Promise<void> {
  const last = members.findLastIndex((member) => typeof member === "string");
  await using ensemble = await EnsembleProcesses.start({ members }, last + 1);
  await using workload = await RecordedWorkload.start({
    servers: ensemble.members.map(({ address }) => address),
  });
  await workload.acknowledged(200);
  const first = await ensemble.leader();
  await first.kill();
  await ensemble.leaderOtherThan(first.sid);
  await workload.acknowledged(100);
  await ensemble.startMembers(first.sid);
  await workload.acknowledged(50);
  const leader = await ensemble.leader();
  const follower = ensemble.participants.find((each) => each !== leader)!;
  await follower.kill();
  await workload.acknowledged(100);
  await ensemble.startMembers(follower.sid);
  await workload.acknowledged(50);
  expect(workload.expired.map(({ id }) => id)).toEqual([]);
  expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
}

describe.each(APACHE_KINDS)("mixed with %s, under load and failover", (apache) => {
  it.each(MIXES.filter(({ releases }) => releases.includes(apache)))("$name", ({ members }) =>
    lifeOf(members(apache)),
  );
});
