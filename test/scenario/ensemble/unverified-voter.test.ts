// A quorum has needed an emptied member, while a voter that may have further writes is away.
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

const WARNING = "The missing voter 1 may have acknowledged writes that the others lack, so keep its disk";

/** All three serve, and have a write. A leader counts an emptied member for `initLimit` after it has last served. */
async function servingEnsemble(whitelist: string): Promise<InProcessEnsemble> {
  const ensemble = await InProcessEnsemble.create(3, {
    "4lw.commands.whitelist": whitelist,
    initLimit: "600",
  });
  onTestFinished(() => ensemble.end());
  await restart(ensemble, 1, 2, 3);
  await using zk = await connect(`127.0.0.1:${ensemble.member(2).clientPort}`);
  await zk.create("/early");
  return ensemble;
}

/** Stops server 1, and lets server 2 serve with an emptied server 3. */
async function needEmptied(ensemble: InProcessEnsemble): Promise<void> {
  await ensemble.stop(1);
  await ensemble.untilServing();
  await ensemble.stop(3);
  ensemble.wipe(3);
  await ensemble.until("server 2 has no quorum", () => ensemble.roles()[2] === "looking");
  await ensemble.start(3);
  await ensemble.untilServing();
}

/** Stops all members, and lets these serve. */
async function restart(ensemble: InProcessEnsemble, ...ids: number[]): Promise<void> {
  await Promise.all(ensemble.ids.map((id) => ensemble.stop(id)));
  await ensemble.start(...ids);
  await ensemble.untilServing();
}

/** Whether `status`, `doctor` and the dashboard have the warning. */
async function warnings(ensemble: InProcessEnsemble): Promise<boolean[]> {
  const members = ensemble.ids.map((id) =>
    memberAt({ host: "127.0.0.1", port: ensemble.member(id).clientPort, adminUrl: undefined }, {}),
  );
  const servers = members.map(({ address }) => address).join();
  const texts = [
    (await runMenagerie(["status", "--server", servers])).out,
    (await runMenagerie(["doctor", "--server", servers, "--seconds", "1"])).out,
    JSON.stringify((await new EnsembleMonitor({ members: async () => members }).overview(true)).findings),
  ];
  return texts.map((text) => text.replace(/\s+/g, " ").includes(WARNING));
}

it.each(["srvr", "*"])(
  "with the whitelist %s the tools warn, also after further elections",
  async (whitelist) => {
    const ensemble = await servingEnsemble(whitelist);
    await needEmptied(ensemble);
    expect(await warnings(ensemble)).toEqual([true, true, true]);
    await restart(ensemble, 2, 3);
    expect(await warnings(ensemble)).toEqual([true, true, true]);
  },
);

it("the warning ends when the voter has returned in a later epoch, even if it stops again", async () => {
  const ensemble = await servingEnsemble("*");
  await needEmptied(ensemble);
  await restart(ensemble, 2, 3);
  expect(await warnings(ensemble)).toEqual([true, true, true]);
  await ensemble.start(1);
  await ensemble.untilServing();
  expect(await warnings(ensemble)).toEqual([false, false, false]);
  await ensemble.stop(1);
  expect(await warnings(ensemble)).toEqual([false, false, false]);
});

it("a missing voter is no such risk while the quorum has kept its data", async () => {
  const ensemble = await servingEnsemble("*");
  await restart(ensemble, 2, 3);
  expect(await warnings(ensemble)).toEqual([false, false, false]);
});
