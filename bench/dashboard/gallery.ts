import { setTimeout as sleep } from "node:timers/promises";
import type { Browser } from "playwright-core";
import { launchChromium, NARROW, Tab, WIDE } from "../../test/support/dashboard/browser.ts";
import { DashboardFixture } from "../../test/support/dashboard/dashboard-fixture.ts";
import { ALICE, createSampleTree, type SampleClients } from "../../test/support/dashboard/sample-tree.ts";
import { startTraffic } from "./traffic.ts";

const FOLDER = ".cache/dashboard/gallery";
const PAGES = ["overview", "sessions", "traffic", "metrics", "tree", "live", "configuration"];

/** Brings a page into a state and saves screenshots of it. */
type Capture = (name: string, prepare: (tab: Tab) => Promise<unknown>) => Promise<void>;

/** Saves every page in every state whose name matches `filter`: light and dark, wide and narrow. */
export async function run(filter = ""): Promise<void> {
  await using fixture = await DashboardFixture.start("menagerie", { links: "proxied" });
  await using browser = await launchChromium();
  const capture = createCapture(browser, fixture.urlOf(1), new RegExp(filter));
  for (const page of PAGES) await capture(`empty-${page}`, (tab) => tab.go(page));
  const sample = await createSampleTree(fixture);
  using _traffic = startTraffic(sample.workers);
  for (const page of PAGES) {
    await capture(`loading-${page}`, (tab) =>
      tab.page.route("**/api/*", () => undefined).then(() => tab.go(page)),
    );
    await capture(`offline-${page}`, (tab) =>
      tab.page.route("**/api/*", (route) => route.abort()).then(() => tab.go(page)),
    );
  }
  await captureDetails(capture, sample);
  await captureDialogs(capture, sample);
  for (const page of PAGES)
    await capture(`full-${page}`, (tab) => tab.go(page === "tree" ? "tree/config/checkout" : page));
  for (const link of fixture.ensemble.linksAround(3)) link.cut();
  await capture("broken-partition", (tab) => tab.go("overview", "Server 3 is cut off"));
  await fixture.ensemble.kill(2);
  await capture("broken-quorum", (tab) => tab.go("overview", "No quorum"));
  for (const page of PAGES.slice(1))
    await capture(`broken-${page}`, (tab) =>
      tab.go(page, ["tree", "live"].includes(page) ? "Not available" : undefined),
    );
  console.log(`The pictures are in ${FOLDER}.`);
}

async function captureDetails(capture: Capture, { workers }: SampleClients): Promise<void> {
  const paths = {
    lock: "locks/billing",
    kafka: "kafka/brokers",
    odd: "odd/invoice\u202egpj.exe",
    megabyte: "odd/megabyte",
    forbidden: "vault",
  };
  for (const [name, path] of Object.entries(paths))
    await capture(`detail-${name}`, (tab) => tab.go(`tree/${path}`));
  await capture("detail-search", (tab) => tab.go("tree/missing").then(() => tab.search("log")));
  await capture("detail-session", (tab) => tab.go(`sessions/${workers[0]!.session!.id}`, "Blocking"));
}

async function captureDialogs(capture: Capture, { alice }: SampleClients): Promise<void> {
  const open = async (tab: Tab, path: string, button: string): Promise<void> => {
    await tab.go(`tree${path}`);
    if (button !== "Sign in") await tab.signIn(ALICE);
    await tab.press(button);
  };
  for (const button of ["Sign in", "New child", "Import", "Set quota", "Edit ACL", "Move to…", "Delete"])
    await capture(`dialog-${button.toLowerCase().replace(" ", "-")}`, (tab) => open(tab, "/config", button));
  await capture("dialog-conflict", async (tab) => {
    await open(tab, "/config/checkout", "Edit");
    const text = Buffer.from((await alice.get("/config/checkout")).data!).toString();
    await alice.set("/config/checkout", text.replace("EUR", "CHF"));
    await tab.answer("Review", { Data: text.replace("3,", "5,") });
    await tab.answer("Save");
  });
}

function createCapture(browser: Browser, url: string, filter: RegExp): Capture {
  return async (name, prepare) => {
    if (!filter.test(name)) return;
    await using tab = await Tab.open(browser, url);
    await prepare(tab);
    await sleep(1200);
    for (const [width, size] of Object.entries({ wide: WIDE, narrow: NARROW })) {
      await tab.page.setViewportSize(size);
      for (const colorScheme of ["light", "dark"] as const) {
        await tab.page.emulateMedia({ colorScheme });
        await sleep(100);
        await tab.page.screenshot({ path: `${FOLDER}/${name}-${width}-${colorScheme}.png` });
      }
    }
  };
}
