import { expect, test } from "vitest";
import type { ServerReport } from "../../../../src/monitor/server-state.ts";
import type { EnsemblePlan } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { chooseOrigin, type OriginRequest, showsEnsemble } from "../../../../src/tools/apply/origin.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { plans } from "../../../support/apply/plans.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";
import { override } from "../../../support/override.ts";

const planWith = plans();

/** Each character of `states` is a host: `d` has data, `-` is empty, `j` is joining, and `s` is skipped. */
function choose(states: string, changes: Partial<EnsemblePlan> = {}, request: OriginRequest = {}) {
  const all = [...states].map((_, id) => ({ id, name: `zk${id}` }));
  const plan = planWith({ "zoo.cfg": "backup.to=/new" }, { hosts: all, ...changes });
  const hosts = all
    .filter(({ id }) => states[id] !== "s")
    .map((host) => parseHostState(host, states[host.id] === "d" ? ["fact: data"] : []));
  const deployment = override(newDeployment(plan), {
    hosts,
    isJoining: ({ id }) => states[id] === "j",
  });
  const warnings: string[] = [];
  chooseOrigin(deployment, request, (line) => warnings.push(line));
  return { ...deployment.plan, warnings };
}

test.each([
  ["dd-", 0],
  ["d--", 1],
  ["dd--", 1],
  ["dd-jj", 0],
  ["d--jj", 1],
  ["ds-", 0],
])("the hosts %s get %i warnings about their quorum", (states, count) => {
  expect(choose(states).warnings).toHaveLength(count);
});

test.each([{}, { from: "/other" }, { branch: "other" }])(
  "a repeated restore with %j keeps its other choices",
  (flags) => {
    const restore = { from: "/old", branch: "b1", endsSessions: true };
    expect(choose("---", { origin: "backup", restore }, flags).restore).toEqual({ ...restore, ...flags });
    expect(
      choose("---", { origin: "backup", restore }, { ...flags, recreate: "backup", keepSessions: true })
        .restore,
    ).toEqual({ ...restore, ...flags, endsSessions: false });
  },
);

test.each([
  [{}, 1],
  [{ from: "/new" }, 1],
  [{ from: "/old" }, 0],
])("a clone with %j gets %i warnings about shared backups", (flags, count) => {
  expect(
    choose("---", { origin: "empty", isAdopted: false }, { recreate: "backup", ...flags }).warnings,
  ).toHaveLength(count);
});

test("the first run warns if zoo.cfg overrides --backup-to", () => {
  const warningsOf = (backupTo: string) =>
    choose("---", { origin: "empty", isAdopted: false, backupTo }).warnings;
  expect([warningsOf("/new"), warningsOf("/old")]).toEqual([
    [],
    [expect.stringContaining("overrides the flag")],
  ]);
});

test("an interrupted creation continues although a host has data", () => {
  expect(choose("d--", { origin: "empty" }, { recreate: "empty" }).origin).toBe("empty");
});

test.each<[Partial<ServerReport>, boolean]>([
  [{ zxid: "0x0" }, true],
  [{ numbers: { cnt_fsynctime: 1 } }, true],
  [{ safety: { state: "halted", server: 1, reason: "", detail: "" } }, true],
  [{ numbers: { cnt_fsynctime: 0 } }, false],
])("a server with %j shows an ensemble: %s", (status, shows) => {
  expect(showsEnsemble(serverReport(status))).toBe(shows);
});
