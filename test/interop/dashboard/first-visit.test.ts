import { expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { freePort } from "../../support/free-port.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";

test("with default settings, a visitor sees the server's state, and signs in to see znodes and history", async () => {
  const port = await freePort();
  await using server = await startServerProcess("menagerie", {
    config: {
      clientPortAddress: "127.0.0.1",
      "admin.enableServer": true,
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": port,
      "history.admitAllClients": false,
    },
  });
  const run = (line: string) => runMenagerie([...line.split(" "), "--server", server.address]);
  for (const line of ["create /colour blue", "set /colour green"]) expect((await run(line)).code).toBe(0);
  const browser = await launchChromium();
  onTestFinished(() => browser.close());
  await using tab = await Tab.open(browser, `http://127.0.0.1:${port}/`);

  await tab.go("overview", "Standalone, without replication");
  for (const route of ["live", "applications", "tree/colour"]) await tab.go(route, "Sign in to see znodes");
  const command = tab.page.locator("main code", { hasText: "--server" });
  const args = (await command.innerText()).replace("USER", "root").split(" ").slice(1);
  expect(args).toEqual(["init-admin", "root", "--server", server.address]);
  expect((await runMenagerie(args, { readInput: async () => Buffer.from("s3cr3t\n") })).code).toBe(0);
  await tab.signIn({ user: "root", password: "s3cr3t" });
  await tab.see("green");
  await tab.press("History");
  await tab.see("blue");
  expect(tab.problems).toEqual([]);
});
