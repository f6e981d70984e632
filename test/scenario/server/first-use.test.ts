import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { freeBasePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { Checkout } from "../../support/repository/checkout.ts";

let checkout: Checkout;
beforeAll(async () => {
  checkout = await Checkout.create();
});
afterAll(() => checkout.remove());

/** Starts the built command, and waits until it has printed all of `signs`. */
async function start(args: readonly string[], ...signs: RegExp[]) {
  const program = new RunningProgram([process.execPath, checkout.path("dist/bin/menagerie.js"), ...args], {
    cwd: checkout.root,
  });
  onTestFinished(async () => void (await program.end("SIGINT")));
  for (const sign of signs) await program.prints(sign);
  const servers = /clients to ([\d.:,]+\d)/.exec(program.output)![1]!.split(",");
  // The first server stands in for the default address, which a test cannot bind.
  const variables = { MENAGERIE_SERVER: servers[0]! };
  const run = (line: string, input = "") =>
    runMenagerie(line.split(" "), { variables, readInput: async () => Buffer.from(input) });
  const succeeds = async (line: string, input?: string) => {
    const { code, out, err } = await run(line, input);
    expect(code, `${line}\n${out}${err}`).toBe(0);
    return out;
  };
  return {
    servers,
    run,
    succeeds,
    url: /http:\/\/[\d.:]+/.exec(program.output)![0],
    output: () => program.output,
  };
}

const quickstart = (data: string, ...args: string[]) =>
  start(
    ["server", "--quickstart", "--port", "0", "--admin-port", "0", "--data-dir", data, ...args],
    /open ports/,
  );

async function tryEveryTool(
  { servers, run, succeeds, url }: Awaited<ReturnType<typeof start>>,
  backups: string,
) {
  const top = await succeeds("top --once");
  for (const server of servers) expect(top).toContain(server);
  expect(top).not.toMatch(/does not list/);
  const dashboard = new DashboardCaller(Number(new URL(url).port));
  const serving = async () =>
    (await dashboard.call("overview")).members.filter(({ role }) => /leader|follower|standalone/.test(role));
  await expect.poll(serving, { timeout: 30_000 }).toHaveLength(servers.length);
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(/^znode_count /m);
  expect((await run("doctor --seconds 1")).out).not.toMatch(/Not examined|Incomplete|ERROR/);

  await succeeds("create /color blue");
  await succeeds(`backup ${backups}`);
  await succeeds(`set /color red --server ${servers.at(-1)} --auth alice:s3cr3t`);
  const history = await succeeds("history /color");
  expect(history).toMatch(/user alice, from 127\.0\.0\.1/);
  const program = checkout.path("dist/bin/menagerie.js");
  const shell = await checkout.run(process.execPath, [
    program,
    "cli",
    "-server",
    servers[0]!,
    "history",
    "/color",
  ]);
  expect(shell.stdout).toMatch(/user alice, from 127\.0\.0\.1/);
  await succeeds(`undo ${/(0x\w+) {2}setData/.exec(history)![1]} --yes`);
  expect(await succeeds("get /color")).toBe("blue\n");
  await succeeds("delete /color");
  await succeeds(`restore ${backups} --yes`);
  await expect.poll(async () => (await run("get /color")).out, { timeout: 30_000 }).toBe("blue\n");
}

async function backupStatus(url: string, headers: Record<string, string> = {}) {
  const sent = request(`${url}/commands/backup`, {
    headers: { authorization: "ip", ...headers },
    agent: false,
  });
  const [response] = (await once(sent.end(), "response")) as [IncomingMessage];
  return response.resume().statusCode;
}

test("every tool works on the quickstart server, and no page or proxy gets its privileges", async () => {
  const server = await quickstart("./data");
  await tryEveryTool(server, checkout.path("backups"));
  await server.succeeds(`restore ${checkout.path("backups")} --yes`);
  for (const headers of [
    { origin: "http://localhost:3000" },
    { "sec-fetch-site": "same-origin" },
    { host: "rebound.example" },
    { "x-forwarded-for": "192.0.2.1" },
  ])
    expect(await backupStatus(server.url, headers)).toBe(403);
  await server.run("create /color again");
  expect(server.output()).not.toContain("operation=");
}, 120_000);

test("every tool works on a local ensemble", async () => {
  const base = await freeBasePort([0, 707, 1007, 1707].flatMap((first) => [first, first + 1, first + 2]));
  const roles = [1, 2, 3].map((sid) => new RegExp(`server ${sid}: (leader|follower)`));
  await tryEveryTool(
    await start(["ensemble", "3", "--base-port", `${base}`], ...roles),
    checkout.path("of-three"),
  );
}, 180_000);

test("a server that accepts remote clients needs an administrator, and explains how to create one", async () => {
  const { run, succeeds, url } = await quickstart("./open", "--address", "0.0.0.0");
  const backup = `backup ${checkout.path("of-open")}`;
  expect(await backupStatus(url)).toBe(403);
  expect(await run(backup)).toMatchObject({
    code: 1,
    err: expect.stringContaining("menagerie init-admin USER"),
  });
  await succeeds("init-admin root", "s3cr3t one\n");
  const auth = checkout.write("root.auth", "root:s3cr3t one\n");
  await succeeds(`${backup} --auth-file ${auth}`);
  expect((await run(backup)).err).toContain("--auth-file");
  expect((await run(`${backup} --auth root:s3cr3t`)).err).toContain("password is wrong");
  await succeeds("create /app x");
  expect((await run("history /app")).err).toContain("History and undo need an administrator");
  expect((await run(`history /app --auth-file ${auth}`)).err).toContain("history.recordClients=true");
}, 120_000);
