// History and the plan of an undo on a server that takes longer for them than `admin.idleTimeout`.

import { createRequire } from "node:module";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import builtPages from "../../../src/dashboard/built-pages.ts";
import { launchChromium, Tab, TIMEOUT_MS } from "../../support/dashboard/browser.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { holdQueries } from "../../support/history/held-queries.ts";
import { replace } from "../../support/replace.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { until } from "../../support/until.ts";

/** Four heartbeats take as long as the idle timeout. */
const HEARTBEATS = 6;

let browser: Browser;

beforeAll(async () => {
  browser = await launchChromium();
}, 240_000);
afterAll(() => browser?.close());

test("a slow plan shows its progress, ends with its dialog, and outlasts the idle timeout", async () => {
  const pages = createRequire(import.meta.url)(join(REPOSITORY, "dist/vendor/dashboard-pages.cjs"));
  for (const [name, text] of Object.entries(pages)) replace(builtPages, name, text);
  await using server = await startWithDashboard({ "admin.idleTimeout": "2000" });
  const zk = await server.client();
  const paths = ["/slow", "/slow/a", "/slow/b"];
  await zk.multi(paths.map((path) => op.create(path)));
  await zk.deleteAll("/slow");
  await using tab = await Tab.open(browser, `http://127.0.0.1:${server.port}/`);
  await tab.go("tree/slow");
  await tab.press("Sign in");
  await tab.answer("Edit without a password");
  await tab.see("No password");
  const queries = holdQueries();

  await tab.press("Restore deleted znode");
  await tab.see("Searching the history");
  await until("the query", () => queries.countWanted() === 1, TIMEOUT_MS);
  await tab.answer("Cancel");
  await until("the end of the query", () => queries.countWanted() === 0, TIMEOUT_MS);

  await tab.page.evaluate(`{
    const real = fetch;
    window.lines = 0;
    window.fetch = async (url, options) => {
      const response = await real(url, options);
      if (url !== "api/restoreChoices") return response;
      const counter = new TransformStream({ transform(part, out) {
        window.lines += part.filter((byte) => byte === 10).length;
        out.enqueue(part);
      } });
      return new Response(response.body.pipeThrough(counter), response);
    };
  }`);
  await tab.press("Restore deleted znode");
  await until("the heartbeats", () => tab.page.evaluate<boolean>(`lines > ${HEARTBEATS}`), TIMEOUT_MS);
  expect(await tab.violations()).toEqual([]);
  queries.release();
  await tab.see("3 znodes");
  expect(await tab.page.getByText("Searching the history").count()).toBe(0);
  await tab.answer("Restore");
  await tab.page.locator("dialog").waitFor({ state: "detached" });
  expect(await zk.countDescendants("/slow")).toBe(2);
});
