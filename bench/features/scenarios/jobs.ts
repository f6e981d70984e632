// Finding, listing, cancelling and rescheduling jobs, through the library and through the dashboard's calls.

import assert from "node:assert/strict";
import { forEachIndex } from "../../../test/support/for-each-index.ts";
import { inSeries, type Library, range, type Scenario, type ScenarioContext } from "../scenario.ts";
import { openDashboard } from "./dashboard.ts";

export const QUEUE = "/jobs";
const HOUR_MS = 3_600_000;
/** How many of the queue's jobs a scenario handles, one after the other. */
export const CALLS = 10;

export const keyOf = (at: number): string => `key-${at}`;

/** Puts jobs with keys that are due in an hour, and resolves with their ids. */
export async function fillQueue(
  queue: InstanceType<Library["WorkerQueue"]>,
  size: number,
): Promise<string[]> {
  const ids: string[] = [];
  await forEachIndex(size, 64, async (at) => {
    ids[at] = await queue.put({ at }, { key: keyOf(at), delayMs: HOUR_MS });
  });
  return ids;
}

/** What an interface can do. Each call fails unless it has had its effect. */
interface Control {
  find(key: string, id: string): Promise<void>;
  page(after: string | undefined): Promise<{ jobs: readonly unknown[]; next?: string | null | undefined }>;
  cancel(id: string): Promise<void>;
  reschedule(key: string, id: string): Promise<void>;
}

async function ofLibrary({ library, open }: ScenarioContext): Promise<Control> {
  const queue = new library.WorkerQueue(await open(), QUEUE);
  return {
    find: async (key, id) => assert.equal((await queue.find({ key }))?.id, id),
    page: (after) => queue.jobs(after === undefined ? {} : { after }),
    cancel: async (id) => assert((await queue.cancel(id)).isCancelled),
    reschedule: async (key, id) =>
      assert.notEqual(await queue.put({ key }, { key, replaces: id, delayMs: 2 * HOUR_MS }), id),
  };
}

async function ofDashboard(context: ScenarioContext): Promise<Control> {
  const [dashboard, path] = [await openDashboard(context), QUEUE];
  return {
    find: async (key, id) => assert.equal((await dashboard.call("job", { path, key })).id, id),
    page: (after) => dashboard.call("jobs", { path, after }),
    cancel: async (id) => void (await dashboard.call("cancelJob", { path, id })),
    reschedule: async (key, id) =>
      assert.notEqual((await dashboard.call("rescheduleJob", { path, id, key, delay: "2h" })).id, id),
  };
}

function scenariosOf(controlOf: (context: ScenarioContext) => Promise<Control>) {
  const withJobs =
    (work: (control: Control, ids: readonly string[]) => Promise<unknown>): Scenario =>
    async (context) => {
      const ids = await fillQueue(
        new context.library.WorkerQueue(await context.openNear(), QUEUE),
        context.size,
      );
      const control = await controlOf(context);
      return () => work(control, ids);
    };
  const onSome = (call: (control: Control, key: string, id: string) => Promise<void>): Scenario =>
    withJobs((control, ids) => {
      const count = Math.min(CALLS, ids.length);
      const chosen = range(count).map((at) => Math.floor((at * ids.length) / count));
      return inSeries(count, (at) => call(control, keyOf(chosen[at]!), ids[chosen[at]!]!));
    });
  return {
    find: onSome((control, key, id) => control.find(key, id)),
    cancel: onSome((control, _, id) => control.cancel(id)),
    reschedule: onSome((control, key, id) => control.reschedule(key, id)),
    list: withJobs(async (control, ids) => {
      let [count, after]: [number, string | undefined] = [0, undefined];
      do {
        const { jobs, next } = await control.page(after);
        [count, after] = [count + jobs.length, next ?? undefined];
      } while (after !== undefined);
      assert.equal(count, ids.length);
    }),
  };
}

const [library, dashboard] = [scenariosOf(ofLibrary), scenariosOf(ofDashboard)];

export const JOB_SCENARIOS = {
  findJobs: library.find,
  listJobs: library.list,
  cancelJobs: library.cancel,
  rescheduleJobs: library.reschedule,
  dashboardFindJobs: dashboard.find,
  dashboardListJobs: dashboard.list,
  dashboardCancelJobs: dashboard.cancel,
  dashboardRescheduleJobs: dashboard.reschedule,
  async fewWrites({ open }) {
    const zk = await open();
    await zk.create("/value");
    return () => inSeries(CALLS, (at) => zk.set("/value", String(at)));
  },
} satisfies Record<string, Scenario>;
