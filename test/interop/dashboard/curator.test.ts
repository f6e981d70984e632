import { expect, test } from "vitest";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { peers } from "../support/peers.ts";

test("without --admin, the dashboard of one Apache server shows what Curator has written", async () => {
  const server = await startServerProcess("apache-3.9", { config: { "4lw.commands.whitelist": "srvr" } });
  await using _ = { [Symbol.asyncDispose]: () => server.dispose() };
  const curator = ["java", "-Xmx128m", "-cp", peers().recipePrograms, "StandingRecipes", server.address];
  await new RunningProgram(curator).prints(/^ready$/m, "stdout");
  const dashboard = [process.execPath, "dist/bin/menagerie.js", "dashboard", server.address, "--port", "0"];
  const [url] = await new RunningProgram(dashboard).prints(/http:\/\/[^:]+:\d+\//, "stdout");
  await using browser = await launchChromium();
  await using tab = await Tab.open(browser, url);

  for (const [path, text, card] of [
    ["mutex", "1 holding, 1 waiting", "Lock or election"],
    ["read-write", "2 holding, 1 waiting", "Lock or election"],
    ["semaphore", "2 holding, 1 waiting", "Semaphore"],
    ["latch", "2 candidates", "Election"],
    ["queue", "3 waiting", "Queue"],
    ["services/web", "10.0.0.1:80", "Service instances"],
  ] as const) {
    await tab.go(`tree/curator/${path}`);
    await tab.see(path.split("/").at(-1)!);
    await tab.see(text, card);
    expect(await tab.violations()).toEqual([]);
  }
  await tab.go("applications", "/curator/services/web");
  await tab.go("sessions", "--admin");
  expect(await tab.page.getByText("No sessions").count()).toBe(0);
  await tab.go("overview", "Apache 3.9");
  expect([...(await tab.violations()), ...tab.problems]).toEqual([]);
});
