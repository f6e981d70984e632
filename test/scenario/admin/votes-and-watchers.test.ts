import { expect, test } from "vitest";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { startTestEnsemble } from "../../../src/testing/index.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { until } from "../../support/until.ts";

test("each survivor logs why the new leader won", async () => {
  const lines: string[] = [];
  const log = (sid: number) => ({
    ...SILENT_LOG,
    info: (_: object, text: string) => void lines.push(`${sid}: ${text}`),
  });
  await using ensemble = await startTestEnsemble({ size: 3, log });
  const old = await ensemble.leader();
  lines.length = 0;
  await ensemble.kill(old);
  await ensemble.ready();
  const leader = await ensemble.leader();
  for (const sid of ensemble.sids.filter((each) => each !== old))
    expect(lines).toContainEqual(
      expect.stringMatching(`^${sid}: Server ${leader} won because .*server ${sid} voted for`),
    );
});

test("the dashboard has the votes, and every kind of watcher on every member", async () => {
  await using fixture = await DashboardFixture.start("menagerie");
  const api = new DashboardCaller(fixture.adminPorts[0]!);
  const overview = () => api.call("overview");
  await until(
    "all members are read",
    async () => (await overview()).members.filter(({ zxid }) => zxid).length === 3,
    30_000,
  );
  await until(
    "the votes",
    async () => (await overview()).events.some(({ text }) => /won because.*Votes/.test(text)),
    30_000,
  );
  const path = "/app/a b&c";
  const data = await fixture.client();
  await data.createAll(path);
  const children = await fixture.client();
  const subtree = await fixture.client();
  await data.get(path, { watch: () => {} });
  await children.children(path, { watch: () => {} });
  await children.get("/app", { watch: () => {} });
  await subtree.watch("/app", { mode: "persistent-recursive" });
  const list = await api.call("watchers", { path });
  expect(Object.fromEntries(list!.watchers.map(({ session, scopes }) => [session, scopes]))).toEqual({
    [String(data.session!.id)]: ["data"],
    [String(children.session!.id)]: ["children"],
    [String(subtree.session!.id)]: ["subtree"],
  });
  expect(list!.notes).toEqual([]);
});
