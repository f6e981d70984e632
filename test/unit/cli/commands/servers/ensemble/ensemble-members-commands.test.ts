// What `menagerie member` makes of a configuration, against members that answer from a script.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../../../../../src/client/client.ts";
import { parseEnsembleConfig } from "../../../../../../src/client/ensemble-config.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../../../support/clients/action-world.ts";
import { statWith } from "../../../../../support/clients/replies.ts";

const world = actionWorld();

/** The client port of a member that is in sync. */
async function portOf(mode: string): Promise<number> {
  const server = createServer((socket) =>
    socket.on("error", () => {}).once("data", () => socket.end(`Zxid: 0xffffff\nMode: ${mode}\n`)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Gives the test's server this configuration, and returns a function that runs a subcommand there. */
function ensembleOf(...servers: string[]) {
  const configOf = (lines: string[]) =>
    parseEnsembleConfig(
      [...lines.map((line, at) => `server.${at + 1}=${line}`), "version=1a"].join("\n"),
      statWith(),
    );
  const config = vi.spyOn(Client.prototype, "config").mockResolvedValue(configOf(servers));
  const reconfig = vi.spyOn(Client.prototype, "reconfig");
  reconfig.mockResolvedValue(configOf(servers.slice(0, -1)));
  onTestFinished(() => {
    for (const spy of [config, reconfig]) spy.mockRestore();
  });
  return async (line: string) => {
    const variables = { MENAGERIE_SERVER: `${world.server.connectString}/chroot` };
    const { out, err } = await runMenagerie(["member", ...line.split(" ")], { variables });
    return line.endsWith("--json") ? JSON.parse(out || err) : out + err;
  };
}

async function threeVotersAndAnObserver() {
  const leader = await portOf("leader");
  const follower = await portOf("follower");
  const observer = await portOf("observer");
  const addresses = [leader, follower, await portOf("follower"), observer].map(
    (port, at) => `127.0.0.1:${10 + at}:${20 + at};127.0.0.1:${port}`,
  );
  const run = ensembleOf(...addresses.map((each, at) => (at < 3 ? each : each.replace(";", ":observer;"))));
  return { run, addresses };
}

test("list describes each member as JSON", async () => {
  const { run, addresses } = await threeVotersAndAnObserver();
  const members = ["leader", "follower", "follower", "observer"].map((state, at) => ({
    id: at + 1,
    role: at < 3 ? "voter" : "observer",
    address: addresses[at],
    state,
    zxid: "0xffffff",
    isBehind: false,
  }));
  expect(await run("list --json")).toEqual({ version: "1a", voters: 3, tolerates: 1, members });
});

test.each([
  ["remove 4", "Done: remove server 4. Voters afterwards: 1, 2, 3.\n", true, 3],
  ["remove --above 3 --dry-run", "Would remove server 4. Voters afterwards: 1, 2, 3.\n", false, 3],
  ["promote 2", "Nothing to do: server 2 is a voter already. Voters: 1, 2, 3.\n", false, 4],
])("%s says what it has done, as text or as JSON", async (line, text, changed, count) => {
  const { run } = await threeVotersAndAnObserver();
  expect(await run(line)).toBe(text);
  const { members, summary, ...json } = await run(`${line} --json`);
  expect([json, members.length]).toEqual([{ changed, dryRun: line.includes("--dry-run") }, count]);
  expect(text).toContain(`${summary}.`);
});

test("a member is probed at its quorum host if its client address has none, but never on a guess", async () => {
  const run = ensembleOf(`127.0.0.1:10:20;${await portOf("leader")}`, "127.0.0.1:11:21");
  expect((await run("list --json")).members).toMatchObject([{ state: "leader" }, { state: "unreachable" }]);
});

test("a member that has a host to itself and no client address is probed at the port of --server", async () => {
  expect((await ensembleOf("127.0.0.1:10:20")("list --json")).members).toMatchObject([
    { state: "not serving" },
  ]);
});

test("a standalone server has no members", async () => {
  expect(await runMenagerie(["member", "list", "--server", world.server.connectString])).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^Cannot read the members: the server is standalone/),
  });
});
