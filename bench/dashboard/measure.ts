import { setTimeout as sleep } from "node:timers/promises";
import type { Browser } from "playwright-core";
import type { Client } from "../../src/client/index.ts";
import { launchChromium, Tab } from "../../test/support/dashboard/browser.ts";
import { DashboardFixture } from "../../test/support/dashboard/dashboard-fixture.ts";
import { createMany } from "../../test/support/dashboard/sample-tree.ts";

const ROUNDS = 5;

/** Prints the response times of server 1's dashboard, and how much it delays that server's clients. */
export async function run(znodes = "200000"): Promise<void> {
  if (!(Number(znodes) >= 100_000))
    throw new Error(`ZNODES must be a number of at least 100000, not "${znodes}"`);
  await using fixture = await DashboardFixture.start("menagerie");
  const client = await fixture.client();
  await createMany(client, Number(znodes));
  await using browser = await launchChromium();
  const url = fixture.urlOf(1);
  // Let snapshots and browser startup finish before measuring.
  await sleep(5000);
  console.log(
    `Three servers with ${znodes} znodes. Chromium ${browser.version()} without a GPU, on the same machine.`,
  );
  await firstViews(browser, url, "overview", ".belief");
  await firstViews(browser, url, "tree/jobs", ".child-name");

  await using tab = await Tab.open(browser, url);
  await readsDuring(client, "nothing", () => sleep(3000));
  await readsDuring(client, "opening 100,000 children", () => tab.go("tree/jobs", "job-000001"));
  await tab.page.getByRole("treeitem", { name: "jobs" }).click();
  await tab.page.getByRole("treeitem", { name: "job-000001" }).waitFor();
  await scrolling(tab, "by 3 rows a frame", 84);
  await scrolling(tab, "through all 100,000 rows", 9400);
  tab.page.setDefaultTimeout(600_000);
  await readsDuring(client, "a search of the whole tree", () =>
    tab.search("no such name").then(() => tab.see("No matches")),
  );
}

/** From the start of the navigation, with an empty cache, to the frame after the one that has the content. */
async function firstViews(browser: Browser, url: string, route: string, selector: string): Promise<void> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    await using tab = await Tab.open(browser, url);
    await tab.page.addInitScript(`window.shown = new Promise(function look(resolve) {
      const isThere = document.querySelector(${JSON.stringify(selector)});
      requestAnimationFrame(() => (isThere ? resolve(performance.now()) : look(resolve)));
    })`);
    await tab.go(route);
    times.push(Math.round(await tab.page.evaluate<number>("window.shown")));
  }
  console.log(`First view of ${route}: median ${quantile(times, 0.5)} ms (in order: ${times.join(", ")})`);
}

async function scrolling({ page }: Tab, how: string, pixelsPerFrame: number): Promise<void> {
  const stamps = await page.evaluate<number[]>(`(async () => {
    const tree = document.querySelector(".tree");
    const stamps = [];
    while (stamps.push(await new Promise(requestAnimationFrame)) <= 300) tree.scrollTop = stamps.length * ${pixelsPerFrame};
    return stamps;
  })()`);
  const frames = stamps.slice(1).map((stamp, index) => stamp - stamps[index]!);
  const rate = (1000 * frames.length) / (stamps.at(-1)! - stamps[0]!);
  console.log(
    `Scrolling ${how}: ${rate.toFixed(1)} frames/s, longest frame ${quantile(frames, 1).toFixed(0)} ms`,
  );
}

async function readsDuring(client: Client, what: string, work: () => Promise<unknown>): Promise<void> {
  const [start, latencies] = [performance.now(), [] as number[]];
  let isDone = false;
  const read = async (): Promise<void> => {
    while (!isDone) {
      const sent = performance.now();
      await client.exists("/");
      latencies.push(performance.now() - sent);
      await sleep(2);
    }
  };
  await Promise.all([read(), work().finally(() => (isDone = true))]);
  const [median, p99, longest] = [0.5, 0.99, 1].map((share) => quantile(latencies, share).toFixed(1));
  const seconds = ((performance.now() - start) / 1000).toFixed(1);
  console.log(
    `A client's reads during ${what} (${seconds} s): median ${median}, p99 ${p99}, longest ${longest} ms`,
  );
}

function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.round(share * (values.length - 1))]!;
}
