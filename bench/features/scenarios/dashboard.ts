// The dashboard's work on subtrees, called as its pages call it.

import assert from "node:assert/strict";
import { planImport } from "../../../src/actions/import/import-plan.ts";
import { pageTarget, writeFromPage } from "../../../src/dashboard/shared/page-import.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { DashboardCaller } from "../../../test/support/dashboard/api-caller.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";
import { plant, TREE, treeOf } from "../shapes.ts";

export async function openDashboard({ far }: ScenarioContext): Promise<DashboardCaller> {
  const dashboard = new DashboardCaller(Number(far.split(":")[1]));
  await dashboard.signIn({ scheme: "none" });
  return dashboard;
}

async function withTree(context: ScenarioContext) {
  const near = await context.openNear();
  await plant(near, treeOf(context.shape, context.size, context.seed));
  return { near, dashboard: await openDashboard(context) };
}

function transfer(mode: "copy" | "move"): Scenario {
  return async (context) => {
    const { near, dashboard } = await withTree(context);
    const { czxid, version } = (await near.exists(TREE))!;
    const request = { path: TREE, czxid: zxidText(czxid), version, destination: "/copy", mode, run: "write" };
    return async () => {
      const { copied, deleted } = (await dashboard.pieces("copy", request)).at(-1)!;
      assert.equal(mode === "copy" ? copied : deleted, context.size);
    };
  };
}

export const DASHBOARD_SCENARIOS = {
  async dashboardExport(context) {
    const { dashboard } = await withTree(context);
    return async () => {
      const steps = await dashboard.pieces("export", { path: TREE });
      assert.equal(steps.flatMap(({ found }) => found).length, context.size);
    };
  },
  async dashboardImport(context) {
    const dashboard = await openDashboard(context);
    const znodes = treeOf(context.shape, context.size, context.seed).map(({ path, data }) => ({
      path: path.slice(TREE.length),
      data: String(data ?? ""),
    }));
    const [call, { signal }] = [dashboard.call.bind(dashboard), new AbortController()];
    return async () => {
      const options = { root: TREE, existing: "reject", signal } as const;
      const plan = await planImport(pageTarget(call), { root: TREE, znodes }, options);
      assert.equal(plan.counts.created, context.size);
      await writeFromPage(call, TREE, plan, { signal });
    };
  },
  dashboardCopy: transfer("copy"),
  dashboardMove: transfer("move"),
} satisfies Record<string, Scenario>;
