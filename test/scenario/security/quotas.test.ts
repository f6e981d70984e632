import { expect, test } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runShell } from "../../support/cli/run-shell.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

test.each([true, false])(
  "with enforceQuota=%s, every tool says whether a hard quota holds",
  async (isEnforced) => {
    await using server = await startWithDashboard({ enforceQuota: String(isEnforced) });
    await (await server.client()).create("/team");
    const setQuota = (option: string) => runShell(server.address, ["setquota", option, "20", "/team"]);
    expect((await setQuota("-n")).err).not.toContain("enforceQuota");
    const { code, err } = await setQuota("-N");
    expect([code, err.includes("does not enforce quotas")]).toEqual([0, !isEnforced]);
    const { out } = await runMenagerie(["doctor", "--server", server.address]);
    expect(out.includes("The hard quota of /team is not enforced")).toBe(!isEnforced);
    expect(await new DashboardCaller(server.port).call("quota", { path: "/team" })).toMatchObject({
      isEnforced,
    });
  },
);

test("a test server enforces a hard quota", async () => {
  await using server = await startTestServer();
  const zk = await server.connect();
  await zk.create("/team");
  await runShell(server.connectString, ["setquota", "-N", "1", "/team"]);
  await expect(zk.create("/team/a")).rejects.toMatchObject({ code: "QUOTAEXCEEDED" });
});
