// Which commands finish their writes after SIGTERM, and what Ctrl-C does to those that read.

import { expect, onTestFinished, test } from "vitest";
import { queryServer } from "../../../../src/cli/commands/history/query-server.ts";
import { CommandConnection } from "../../../../src/cli/session/connection.ts";
import { Client } from "../../../../src/client/client.ts";
import { commandConnection } from "../../../support/cli/command-contexts.ts";
import { fakeSignals } from "../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { ABORTED, actionWorld } from "../../../support/clients/action-world.ts";
import { replace } from "../../../support/replace.ts";
import { startInProcessServer, stopInProcessServers } from "../../../support/servers/test-server.ts";

const world = actionWorld();
const run = (line: string, context = {}) =>
  runMenagerie([...line.split(" "), "--server", world.server.connectString], context);

test.each([
  ["copy", ""],
  ["move", ""],
  ["copy", " --dry-run"],
  ["move", " --dry-run"],
])("%s%s defers SIGTERM only if it writes", async (command, flag) => {
  const root = await world.plant("/a", "/a/b");
  const handled: string[] = [];
  fakeSignals().on("newListener", (name) => handled.push(name));
  expect((await run(`${command} ${root}/a ${root}/c${flag}`)).code).toBe(0);
  expect(handled.includes("SIGTERM")).toBe(flag === "");
});

test("undo defers SIGTERM once its question is answered", async () => {
  onTestFinished(stopInProcessServers);
  const { port } = await startInProcessServer({ preAllocSize: "64", forceSync: "no" });
  const server = ["--server", `127.0.0.1:${port}`];
  for (const command of ["create", "delete"]) await runMenagerie([command, "/a", ...server]);
  const events: string[] = [];
  fakeSignals().on("newListener", (name) => events.push(name));
  const prompt = async () => async () => {
    events.push("question");
    return "y";
  };
  expect([(await runMenagerie(["undo", "/a", ...server], { prompt })).code, events]).toEqual([
    0,
    ["SIGINT", "question", "SIGTERM"],
  ]);
});

test("an interrupted command does not wait for history", async () => {
  const query = queryServer(commandConnection({ client: world.zk }), world.zk, undefined, ABORTED);
  await expect(query({ queryType: "changes", path: "/" })[Symbol.asyncIterator]().next()).rejects.toThrow(
    /abort/i,
  );
});

test.each([
  ["", 0],
  [" --count 2", 130],
])("Ctrl-C after one change ends watch%s with %i", async (flag, code) => {
  const root = await world.plant();
  const signals = fakeSignals();
  const { watch } = Client.prototype;
  replace(Client.prototype, "watch", async function (this: Client, ...args: Parameters<Client["watch"]>) {
    const result = await watch.apply(this, args);
    await world.zk.set(root, "x");
    return result;
  });
  expect(
    (await run(`watch ${root}${flag}`, { output: { out: () => signals.emit("SIGINT"), err() {} } })).code,
  ).toBe(code);
});

test("a watch that runs a command ends when its login has failed", async () => {
  fakeSignals();
  replace(Client.prototype, "watch", async () => {
    replace(CommandConnection.prototype, "state", "authFailed");
    throw new Error("closed");
  });
  expect(
    await runMenagerie(["watch", "/", "--server", world.server.connectString, "--", "true"]),
  ).toMatchObject({ code: 1, err: expect.stringContaining("Authentication failed") });
});
