// The dashboard behind a real nginx, which is configured as the guide says or has its defaults.

import { once } from "node:events";
import { chmodSync } from "node:fs";
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from "node:net";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { type Client, connect, digestAcl, op } from "../../../src/client/index.ts";
import { readPage } from "../../docs/commands/pages.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { launchChromium, Tab } from "../../support/dashboard/browser.ts";
import { DashboardFixture } from "../../support/dashboard/dashboard-fixture.ts";
import { freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";

const ANN = { user: "ann", password: "ann-s3cr3t" };
/** Chromium itself resolves names below `localhost` to the loopback address. */
const HOST = "zk.localhost";
const GUIDE = /```nginx\n([^`]+)```/.exec(readPage("docs/guides/dashboard.md"))![1]!;
const PROXIES = {
  guide: { origin: `https://${HOST}`, path: "/zookeeper/", listen: "ssl", location: GUIDE },
  defaults: {
    origin: "http://127.0.0.1",
    path: "/",
    listen: "",
    location: "location / { proxy_pass http://BACK_END; }",
  },
};
type Proxy = keyof typeof PROXIES;

let server: ServerProcess;
let adminPort: number;
let zk: Client;
let browser: Browser;

beforeAll(async () => {
  adminPort = await freePort();
  const config = {
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
    "admin.trustLocalCallers": true,
    "admin.dashboardHosts": HOST,
  };
  server = await startServerProcess("menagerie", { config });
  const isUp = async () => (await fetch(`http://127.0.0.1:${adminPort}/commands/ruok`)).ok;
  await until("the AdminServer", isUp, 60_000);
  zk = await connect(server.address, { auth: [{ scheme: "digest", auth: `${ANN.user}:${ANN.password}` }] });
  browser = await launchChromium();
});

afterAll(async () => {
  await browser?.close();
  await zk?.close();
  await server?.dispose();
});

/** Starts nginx in front of the dashboard on `backEnd`, and opens a tab on it. */
async function openThrough(proxy: Proxy, backEnd: number): Promise<Tab> {
  const { origin, path, listen, location } = PROXIES[proxy];
  const port = await freePort();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const directory = directoryWith({
    "key.pem": new TestCa().issue("nginx"),
    "nginx.conf": `daemon off; pid nginx.pid; error_log stderr notice; events {}
      http {
        access_log off;
        ${temporary.map((name) => `${name}_temp_path temp;`).join(" ")}
        server {
          listen 127.0.0.1:${port} ${listen};
          ssl_certificate key.pem; ssl_certificate_key key.pem;
          ${location.replace(/(?<=proxy_pass http:\/\/)[^/;]+/, `127.0.0.1:${backEnd}`)}
        }
      }`,
  });
  // The workers of a root's nginx run as nobody, and keep large requests in this directory.
  chmodSync(directory, 0o755);
  const line = ["/usr/sbin/nginx", "-e", "stderr", "-p", `${directory}/`, "-c", "nginx.conf"];
  await new RunningProgram(line, { detached: true }).prints(/start worker process/);
  const tab = await Tab.open(browser, `${origin}:${port}${path}`, { ignoreHTTPSErrors: true });
  onTestFinished(() => tab[Symbol.asyncDispose]());
  return tab;
}

/** Creates a znode that only ann may use, and signs in on its page. */
async function signInAt(tab: Tab, path: string): Promise<void> {
  await zk.create(path, { data: "only for ann", acl: digestAcl(ANN.user, ANN.password) });
  await tab.go(`tree${path}`, "Permission denied");
  await tab.press("Sign in");
  await tab.see("Sign in with ZooKeeper credentials");
  expect(await tab.page.getByRole("button", { name: "Edit without a password" }).count()).toBe(0);
  await tab.answer("Sign in", { User: ANN.user, Password: ANN.password });
  await tab.see("only for ann");
}

/** Relays to the AdminServer, but only the first line of an export. `cut` then closes that connection, as a crash does. */
async function startRelay(): Promise<{ port: number; cut(): void }> {
  let held: Socket;
  const relay = createServer((front) =>
    front.once("data", (head) => {
      const back = connectSocket(adminPort, "127.0.0.1").on("error", () => front.destroy());
      back.write(head);
      front.on("error", () => back.destroy()).pipe(back);
      if (!`${head}`.startsWith("POST /api/export ")) return void back.pipe(front);
      let text = "";
      back.setEncoding("utf8").on("data", (more) => {
        const start = /^[\s\S]*?\{"value".*\n/.exec((text += more))?.[0];
        if (start === undefined || held === front) return;
        held = front;
        front.write(start);
      });
    }),
  );
  await once(relay.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void relay.close());
  return { port: (relay.address() as AddressInfo).port, cut: () => void held.end() };
}

async function startStandalone(): Promise<number> {
  const flags = ["--port", "0", "--admin", `${adminPort}`, "--allow-host", HOST];
  const line = [process.execPath, "dist/bin/menagerie.js", "dashboard", server.address, ...flags];
  return Number((await new RunningProgram(line).prints(/http:\/\/[^:]+:(\d+)/, "stdout"))[1]);
}

describe.each(["guide", "defaults"] as const)("behind nginx with the %s", (proxy) => {
  test.each(["built-in", "standalone"])("a visitor of the %s dashboard signs in and edits", async (kind) => {
    const path = `/${proxy}-${kind}`;
    const tab = await openThrough(proxy, kind === "built-in" ? adminPort : await startStandalone());
    await signInAt(tab, path);
    await tab.press("Edit");
    await tab.answer("Review", { Data: "edited" });
    await tab.answer("Save");
    await tab.press("Sign out");
    await tab.see("Permission denied");
    expect([(await zk.getText(path)).value, tab.problems]).toEqual(["edited", []]);
  });

  test("an export shows its progress, and is not taken for complete if the server dies", async () => {
    const path = `/${proxy}-export`;
    const relay = await startRelay();
    const tab = await openThrough(proxy, relay.port);
    await signInAt(tab, path);
    await zk.multi(Array.from({ length: 2000 }, (_, at) => op.create(`${path}/n${at}`)));
    await tab.press("Export");
    await tab.answer("Export");
    await tab.see(/znodes? so far/);
    relay.cut();
    const outcome = tab.page.getByRole("dialog").locator(".notice");
    expect(await outcome.innerText()).toContain("The dashboard server is unreachable");
  });

  test("a large value is imported, or refused with the reason", async () => {
    const path = `/${proxy}-large`;
    const tab = await openThrough(proxy, adminPort);
    await signInAt(tab, path);
    const value = Buffer.alloc(900_000, 255);
    const znodes = [
      { path: "", data: "only for ann" },
      { path: "/large", dataBase64: value.toString("base64") },
    ];
    const buffer = Buffer.from(JSON.stringify({ format: "menagerie-znodes/1", root: path, znodes }));
    await tab.press("Import");
    await tab.page
      .getByLabel("Exported file")
      .setInputFiles({ name: "a.json", mimeType: "application/json", buffer });
    await tab.answer("Preview");
    if (proxy === "defaults") return tab.see(/proxy.*too large.*client_max_body_size/);
    await tab.see("Nothing has been written yet");
    await tab.page.getByRole("checkbox", { name: "Give those clients access" }).check();
    await tab.answer("Import");
    await tab.see("The import is complete");
    expect(value.equals((await zk.get(`${path}/large`)).data!)).toBe(true);
  });
});

test("a page that has lost its server links to the other members, unless that would leave the proxy's HTTPS", async () => {
  await using fixture = await DashboardFixture.start("menagerie", {
    config: { "admin.dashboardHosts": HOST },
  });
  const secure = await openThrough("guide", fixture.adminPorts[0]!);
  const plain = await openThrough("defaults", fixture.adminPorts[0]!);
  for (const tab of [secure, plain]) await tab.go("overview", "Server 3");
  await fixture.ensemble.kill(1);
  for (const tab of [secure, plain]) await tab.see("Last seen as");
  await secure.see("Connection lost");
  expect(await secure.page.locator("a[href^=http]").count()).toBe(0);
  await plain.page.getByRole("alert").getByRole("link", { name: "Server 2" }).click();
  await plain.see("Server 1 is unreachable", "Health");
  expect(plain.page.url()).toBe(`${fixture.urlOf(2)}#/overview`);
});
