import { once } from "node:events";
import { existsSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { Checkout, freePort } from "../../support/repository/checkout.ts";
import { until } from "../../support/until.ts";

let checkout: Checkout;

beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());
beforeEach(() => checkout.remove("data"));

const menagerie = (...args: string[]) =>
  new RunningProgram([process.execPath, checkout.path("dist/bin/menagerie.js"), ...args], {
    cwd: checkout.root,
  });

/** Resolves with standard output once it has this many lines. */
async function firstLines(child: RunningProgram, lines: number): Promise<string> {
  return (await child.prints(new RegExp(`^(.*\\n){${lines}}`), "stdout")).input;
}

/** The result of connecting to this address. Every 127.x.x.x address is local. */
async function isServed(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port });
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    expect((error as { code?: string }).code).toBe("ECONNREFUSED");
    return false;
  } finally {
    socket.destroy();
  }
}

describe("--quickstart", () => {
  test("serves localhost, prints how to connect, and stops on Ctrl-C", async () => {
    const port = await freePort();
    const adminPort = await freePort();
    const child = menagerie("server", "--quickstart", "--port", `${port}`, "--admin-port", `${adminPort}`);
    expect(await firstLines(child, 4)).toBe(
      `Ready: connect ZooKeeper clients to 127.0.0.1:${port}, look at http://127.0.0.1:${adminPort}/; data in ${checkout.path("data")}, Ctrl-C stops.
Only this machine can connect. To let others in, pass --address 0.0.0.0 (to npm start, after --).
open ports: client localhost:${port} (this machine, plain, no authentication); admin 127.0.0.1:${adminPort} (this machine, plain, no authentication)
For the menagerie commands, set MENAGERIE_SERVER=127.0.0.1:${port}
`,
    );
    expect(await sendFourLetterWord("127.0.0.1", port, "srvr", 5000)).toContain("Mode: standalone");
    expect(await isServed("127.0.0.2", port)).toBe(false);
    const answer = (await (await fetch(`http://127.0.0.1:${adminPort}/commands/ruok`)).json()) as {
      error: unknown;
    };
    expect(answer.error).toBeNull();
    expect(await child.end("SIGINT")).toBe(0);
    expect(existsSync(checkout.path("data/version-2"))).toBe(true);
  });

  test("--address 0.0.0.0 serves all interfaces; a disabled AdminServer is not printed", async () => {
    const port = await freePort();
    const args = ["--port", `${port}`, "--address", "0.0.0.0", "-Dzookeeper.admin.enableServer=false"];
    const child = menagerie("server", "--quickstart", ...args);
    expect(await firstLines(child, 2)).toBe(
      `Ready: connect ZooKeeper clients to 127.0.0.1:${port}; data in ${checkout.path("data")}, Ctrl-C stops.\nopen ports: client *:${port} (network, plain, no authentication)\n`,
    );
    expect(await isServed("127.0.0.2", port)).toBe(true);
  });

  test("if port 8080 is in use, the AdminServer gets another one", async () => {
    // Other quickstart servers bind the port briefly to probe it. If another program keeps it, it is in use too.
    const other = createServer();
    await until("port 8080", () => once(other.listen(8080, "127.0.0.1"), "listening"), 5000).catch(() => {});
    try {
      const child = menagerie("server", "--quickstart", "--port", "0");
      const [, adminPort] = /look at http:\/\/127\.0\.0\.1:(\d+)\//.exec(await firstLines(child, 1)) ?? [];
      expect(Number(adminPort)).toBeGreaterThan(0);
      expect(adminPort).not.toBe("8080");
      expect((await fetch(`http://127.0.0.1:${adminPort}/commands/ruok`)).status).toBe(200);
    } finally {
      other.close();
    }
  });

  test("an --admin-port in use exits with Apache's code, before it reports readiness", async () => {
    const other = createServer().listen(0, "127.0.0.1");
    await once(other, "listening");
    const { port } = other.address() as AddressInfo;
    try {
      const args = ["server", "--quickstart", "--port", "0", "--admin-port", `${port}`];
      const outcome = await checkout.run(process.execPath, [checkout.path("dist/bin/menagerie.js"), ...args]);
      expect(outcome.code).toBe(4);
      expect(outcome.stdout).toContain("the port is in use");
      expect(outcome.stdout).not.toContain("Ready");
    } finally {
      other.close();
    }
  });

  test("a configuration file determines the settings", async () => {
    const port = await freePort();
    const file = checkout.write("own.cfg", `dataDir=${checkout.path("data")}\nclientPort=${port}\n`);
    const child = menagerie("server", "--quickstart", file);
    await child.prints(/serving clients/, "stdout");
    expect(await isServed("127.0.0.2", port)).toBe(true);
  });
});

test("the args port datadir ticktime maxcnxns also start a server", async () => {
  const child = menagerie("server", "0", "./data", "500", "7", "-Dzookeeper.4lw.commands.whitelist=conf");
  await child.prints(/serving clients/, "stdout");
  const port = Number(/port=(\d+)/.exec(child.stdout)?.[1]);
  const conf = await sendFourLetterWord("127.0.0.1", port, "conf", 5000);
  expect(conf).toContain("tickTime=500\nmaxClientCnxns=7\nminSessionTimeout=1000\n");
});

test.each([
  [
    ["server"],
    2,
    "Invalid arguments, exiting abnormally\nUsage: ZooKeeperServerMain configfile | port datadir",
  ],
  [["server"], 2, "pass --quickstart"],
  [["start"], 1, "Did you mean server?"],
  [["server", "1", "2", "3", "4", "5"], 2, "Invalid arguments, exiting abnormally"],
  [["server", "x", "data"], 2, 'clientPort=x: For input string: "x" (allowed: 0..65535)'],
  [["server", "none.cfg"], 2, "none.cfg file is missing"],
  [["server", "--quickstart", "--port", "x"], 2, "--port=x"],
  [["server", "--quickstart", "zoo.cfg", "--port", "1"], 2, "set clientPort in it"],
  [["server", "zoo.cfg", "--address", "::1"], 2, "set clientPortAddress in it"],
  [["server", "status"], 1, "zoo.cfg: no such file"],
  [["nonsense"], 1, "unknown command 'nonsense'"],
])("menagerie %j exits with %i", async (args, code, reported) => {
  const outcome = await checkout.run(process.execPath, [checkout.path("dist/bin/menagerie.js"), ...args]);
  expect(outcome.code).toBe(code);
  expect(outcome.stderr).toContain(reported);
});

test("--version names both versions and the commit", async () => {
  const { stdout } = await checkout.run(process.execPath, [
    checkout.path("dist/bin/menagerie.js"),
    "--version",
  ]);
  expect(stdout).toMatch(/^menagerie \d\S+ \(compatible with ZooKeeper 3\.9\.4\), commit [\da-f]{7,}\n/);
});

test("menagerie server start and stop behave as in zkServer.sh", async () => {
  const port = await freePort();
  checkout.write("conf/zoo.cfg", `dataDir=${checkout.path("data")}\nclientPort=${port}\n`);
  const run = (verb: string) =>
    checkout.run(process.execPath, [
      checkout.path("dist/bin/menagerie.js"),
      "server",
      verb,
      "-Dzookeeper.4lw.commands.whitelist=ruok",
    ]);
  expect((await run("start")).stdout).toBe("Starting zookeeper ... STARTED\n");
  const answer = await sendFourLetterWord("127.0.0.1", port, "ruok", 5000).finally(() => run("stop"));
  expect(answer).toBe("imok");
});
