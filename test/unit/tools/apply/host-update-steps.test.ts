import { expect, onTestFinished, test, vi } from "vitest";
import { pauseTimer } from "../../../../src/base/real-time.ts";
import { membershipIn } from "../../../../src/monitor/server-state.ts";
import type { MemberRole } from "../../../../src/monitor/types.ts";
import type { PlannedServer } from "../../../../src/tools/apply/directory/ensemble-plan.ts";
import { type HostState, parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { HostUpdates } from "../../../../src/tools/apply/host-updates.ts";
import { RollingChange, RolloutStoppedError } from "../../../../src/tools/rollout/rolling-change.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { HOSTS, plans } from "../../../support/apply/plans.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";
import { override } from "../../../support/override.ts";

const KEYS = "tls/keystore.pem";
const planWith = plans();

/** Installed hosts with these roles. `run` resolves with the steps, waits and pauses in their order. */
function updates(...roles: MemberRole[]) {
  const steps: string[] = [];
  const note = (step: string) => {
    steps.push(step);
    return [];
  };
  const hosts = roles.map((role, at) => ({
    ...parseHostState(HOSTS[at]!, []),
    role,
    hasData: true,
    live: { "zoo.cfg": "", [KEYS]: "a" },
  }));
  const reportsOf = (some: readonly PlannedServer[]) =>
    some.map(({ id }) => serverReport({ serverId: id, role: hosts.find((host) => host.id === id)!.role }));
  const deployment = {
    hosts,
    certificates: [],
    plan: { hosts, ports: {}, origin: null },
    options: { skippedIds: [] },
    membership: membershipIn("server.1=a:1:2"),
    upgrades: new Map<string, string>(),
    read: async () => reportsOf(hosts),
    poolOf: (some: readonly PlannedServer[]) => ({ read: async () => reportsOf(some) }),
    wanted: (_host: HostState) => ({ [KEYS]: "a" }),
    changesOf: () => [],
    isJoining: () => false,
    serves: async () => false,
    survey: async () => {},
    record: () => {},
    show: async ({ id }: PlannedServer): Promise<HostState> => hosts.find((host) => host.id === id)!,
    run: async ({ id }: PlannedServer, step: string) => note(`${id} ${step}`),
    async send(host: HostState, step: string, files?: object, isDown?: boolean) {
      Object.assign(host.live, files);
      return note(`${host.id} ${step}${isDown ? " down" : ""}`);
    },
  };
  onTestFinished(() => void vi.restoreAllMocks());
  const rolling = RollingChange.prototype;
  vi.spyOn(pauseTimer, "start").mockImplementation((resume) => {
    note("pause");
    resume();
  });
  for (const wait of ["until", "awaitHealthy"] as const)
    vi.spyOn(rolling, wait).mockImplementation(async () => note("wait"));
  vi.spyOn(rolling, "awaitLock").mockImplementation(
    async (options) => void note(options?.isRepair ? "repair" : "lock"),
  );
  vi.spyOn(rolling, "run").mockImplementation(async ({ isPending, change }) => {
    for (const report of reportsOf(hosts)) if (isPending(report)) await change(report, 1);
    return 0;
  });
  const run = async () => {
    await new HostUpdates(
      override(newDeployment(planWith()), deployment),
      { timeoutMs: 0, settleMs: 1 },
      { print: () => {}, editMembers: async () => {} },
    ).run();
    return steps.join();
  };
  return { deployment, hosts, steps, run };
}

test("each round of certificates is reloaded and verified before its commit", async () => {
  const { deployment, run } = updates("leader");
  deployment.wanted = ({ live }) => ({ [KEYS]: live[KEYS] === "a" ? "b" : "c" });
  expect(await run()).toBe("1 certificates,pause,wait,1 commit,1 certificates,pause,wait,1 commit");
});

test.each([
  ["leader", "b"],
  ["leader", "a"],
  ["unreachable", "a"],
] as const)(
  "a key store that was edited since the review is not overwritten (%s, %s)",
  async (role, wanted) => {
    const { deployment, hosts, steps, run } = updates(role);
    hosts[0]!.isUnfinished = true;
    deployment.wanted = () => ({ [KEYS]: wanted });
    deployment.show = async () => ({ ...hosts[0]!, live: { [KEYS]: "edited" } });
    await expect(run()).rejects.toThrow("edited in the meantime");
    expect(steps.join()).not.toMatch(/install|certificates/);
  },
);

test("members are repaired one at a time, and that also counts as their upgrade", async () => {
  const { deployment, run } = updates("leader", "unreachable", "looking");
  for (const { name } of HOSTS.slice(0, 2)) deployment.upgrades.set(name, "next");
  expect(await run()).toBe(
    "repair,2 install down,wait,2 commit,10 install,wait,10 commit,1 install,pause,wait,1 commit",
  );
});

test("a failed start reverts an unfinished host that served only locally, but no host without data", async () => {
  const { deployment, hosts, steps, run } = updates("unreachable", "unreachable");
  hosts[0]!.isUnfinished = true;
  hosts[1]!.hasData = false;
  deployment.serves = async () => true;
  vi.mocked(RollingChange.prototype.until).mockRejectedValue(new RolloutStoppedError("No quorum."));
  await expect(run()).rejects.toThrow("No quorum.");
  expect(steps).toEqual(["1 install down", "2 install down", "1 revert"]);
});

test("one of three voters is not restarted while a skipped one is down", async () => {
  const { deployment, hosts, run } = updates("leader", "follower", "unreachable");
  const membership = membershipIn(HOSTS.map(({ id, name }) => `server.${id}=${name}:1:2`).join("\n"));
  const read = async () => hosts.map(({ id, role }) => ({ serverId: id, role, membership, numbers: {} }));
  Object.assign(deployment, {
    membership,
    hosts: hosts.slice(0, 2),
    options: { skippedIds: [10] },
    poolOf: () => ({ read, probe: () => Promise.reject(new Error("closed")) }),
  });
  deployment.upgrades.set(HOSTS[0].name, "next");
  vi.restoreAllMocks();
  await expect(run()).rejects.toThrow("no quorum without server 1");
});
