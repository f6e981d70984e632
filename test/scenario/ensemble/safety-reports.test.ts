import { afterEach, expect, it, onTestFinished } from "vitest";
import { NEXT_STEPS } from "../../../src/admin/safety-report.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { examineServers, observeServers } from "../../../src/monitor/health/examine-servers.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { runRecover } from "../../../src/tools/recover/run-recover.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runTool } from "../../support/clients/tool-run.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { halt, markDoubtful, stayOut, waitForVoter } from "../../support/servers/safety-states.ts";
import { stopInProcessServers } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

afterEach(stopInProcessServers);

async function create() {
  const ensemble = await InProcessEnsemble.create(3, {
    "admin.enableServer": "true",
    "admin.serverPort": "0",
    "admin.serverAddress": "127.0.0.1",
    "4lw.commands.whitelist": "mntr",
  });
  onTestFinished(() => ensemble.end());
  return ensemble;
}

/** What each interface says, with the first of `ids` as the source of those that read a single server. */
async function reports(ensemble: InProcessEnsemble, ids = ensemble.ids) {
  await Promise.all(ids.map((id) => ensemble.server(id).ready()));
  const urlOf = (id: number): string => `http://127.0.0.1:${ensemble.server(id).adminPort}`;
  const get = async (path: string) => (await fetch(urlOf(ids[0]!) + path)).text();
  const memberOf = (id: number, adminUrl?: string) =>
    memberAt({ host: "127.0.0.1", port: ensemble.member(id).clientPort, adminUrl }, {});
  const members = ids.map((id) => memberOf(id));
  const dashboard = new EnsembleMonitor({
    members: async () => ids.map((id) => memberOf(id, `${urlOf(id)}/commands`)),
  });
  await Promise.all((await dashboard.monitors()).map((monitor) => monitor.refresh()));
  const servers = members.map(({ address }) => address).join();
  return {
    ready: await get("/health/ready"),
    monitor: await get("/commands/monitor"),
    prometheus: await get("/metrics"),
    srvr: await members[0]!.word("srvr"),
    mntr: await members[0]!.word("mntr"),
    status: (await runMenagerie(["status", "--server", servers])).out,
    top: (await runMenagerie(["top", "--server", servers, "--once"])).out,
    doctor: examineServers(await observeServers(members, async () => 1)).findings.filter(
      ({ level }) => level === "error",
    ),
    dashboard: (await dashboard.overview()).findings.filter(({ level }) => level === "bad"),
  };
}

it.each([
  { state: "halted", cause: halt, id: "ensemble-halted" },
  { state: "staying-out", cause: stayOut, id: "server-stays-out" },
] as const)(
  "every interface names the state $state, its cause and the next step",
  async ({ state, cause, id }) => {
    const ensemble = await create();
    await cause(ensemble, (sid) => ensemble.start(sid));
    const { top, status, ...all } = await reports(ensemble);
    for (const [name, report] of Object.entries(all))
      expect(JSON.stringify(report), name).toContain(NEXT_STEPS[state]);
    for (const text of [all.ready, all.monitor])
      expect(JSON.parse(text)).toMatchObject({ safety_state: state, safety_server: 1 });
    expect(all.srvr).toMatch(
      new RegExp(`^This ZooKeeper instance is not currently serving requests\nSafety state: ${state}\n`),
    );
    expect(all.mntr).toContain("zk_safety_server\t1\n");
    expect(all.prometheus).toMatch(
      new RegExp(`^menagerie_safety_state\\{state="${state}",.*server="1",.* 1`, "m"),
    );
    expect(status).toMatch(/^Server 1 .* to protect/m);
    expect(status).toContain("menagerie doctor");
    expect(top).toMatch(/^Server 1 .* to protect.*\n.{80,120}\n/m);
    expect(top.replaceAll("\n", " ")).toContain(NEXT_STEPS[state]);
    expect(all.doctor).toMatchObject([{ id, problems: [expect.stringMatching(/^Server 1 /)] }]);
    expect(all.dashboard).toMatchObject([{ id, title: expect.stringMatching(/^Server 1 /) }]);
  },
);

it("every interface names the voter that the ensemble waits for, and both ways out", async () => {
  const ensemble = await create();
  await waitForVoter(ensemble, (sid) => ensemble.start(sid));
  const { top, status, ...all } = await reports(ensemble, [2, 3]);
  expect(NEXT_STEPS.waiting).toMatch(/Start the absent server.*menagerie recover/);
  for (const [name, report] of Object.entries(all))
    expect(JSON.stringify(report), name).toContain(NEXT_STEPS.waiting);
  expect(JSON.parse(all.ready)).toMatchObject({ safety_state: "waiting", safety_server: 1 });
  expect(all.prometheus).toMatch(/^menagerie_safety_state\{state="waiting",.*server="1",.* 1/m);
  const title = "The ensemble waits for server 1 to protect data";
  for (const text of [status, top]) {
    expect(text).toContain(title);
    expect(text.replace(/\s+/g, " ")).toContain(NEXT_STEPS.waiting);
  }
  expect(all.doctor).toMatchObject([{ id: "ensemble-waits", problems: [expect.stringContaining(title)] }]);
  expect(all.dashboard).toMatchObject([{ id: "ensemble-waits", title }]);
});

it("a member with doubtful txns serves, and reports them until they are acknowledged", async () => {
  const ensemble = await create();
  await ensemble.start();
  await ensemble.untilServing();
  await ensemble.stop(1);
  markDoubtful(ensemble, 1);
  await ensemble.start(1);
  await ensemble.untilServing();
  const before = await reports(ensemble);
  expect(JSON.parse(before.ready).ready).toBe(true);
  expect(before.prometheus).toMatch(/^set_aside_doubtful 1/m);
  expect(before.srvr).toContain("Set aside doubtful: 1\n");
  expect(before.status).toContain(before.dashboard[0]!.title);
  expect(before.dashboard[0]!.advice).toContain(NEXT_STEPS.doubtful);
  expect([before.doctor, before.dashboard]).toMatchObject([
    [{ id: "doubtful-txns" }],
    [{ id: "doubtful-txns" }],
  ]);

  await runTool((terminal) => runRecover([ensemble.member(1).dataDir], { acknowledge: true }, [], terminal));
  await until("the server notices it", () => ensemble.server(1).view.quorum()?.doubtfulSets === 0, 20_000);
  const after = await reports(ensemble);
  expect(after.mntr).toContain("zk_set_aside_doubtful\t0\n");
  expect([after.doctor, after.dashboard]).toEqual([[], []]);
});
