import { afterAll, beforeAll, expect, it } from "vitest";
import { type Client, connect, op } from "../../../src/client/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";

let server: TestServer;
let zk: Client;

beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
  await zk.createAll("/parent/child", { data: "not JSON" });
});
afterAll(() => server.close());

const CALLS: [string, () => Promise<unknown>][] = [
  ["NONODE (-101) from get /nope: the znode does not exist", () => zk.get("/nope")],
  ["NONODE (-101) from getText /nope", () => zk.getText("/nope")],
  ["NONODE (-101) from children /nope", () => zk.children("/nope")],
  ["NONODE (-101) from create /nope/a: the parent does not exist", () => zk.create("/nope/a")],
  ["NODEEXISTS (-110) from createAll /parent", () => zk.createAll("/parent")],
  ["NODEEXISTS (-110) from createJson /parent", () => zk.createJson("/parent", 1)],
  ["NONODE (-101) from deleteAll /nope", () => zk.deleteAll("/nope")],
  ["BADVERSION (-103) from set /parent", () => zk.set("/parent", "", { version: 7 })],
  ["NOTEMPTY (-111) from multi /parent (operation 0", () => zk.multi([op.delete("/parent")])],
  ["NONODE (-101) from updateJson /nope", () => zk.updateJson("/nope", () => 1)],
  ["getJson /parent/child: the data is not JSON", () => zk.getJson("/parent/child")],
  ["sync /: the call was aborted", () => abortedLater((signal) => zk.sync("/", { signal }))],
  ["connecting was aborted", () => abortedLater((signal) => connect(server.connectString, { signal }))],
];

function abortedLater(call: (signal: AbortSignal) => Promise<unknown>): Promise<unknown> {
  const controller = new AbortController();
  const result = call(controller.signal);
  controller.abort();
  return result;
}

it.each(CALLS)("names the call and leads to its caller: %s", async (message, call) => {
  async function loadConfig() {
    await call();
  }
  const error = (await loadConfig().catch((error) => error)) as Error;
  expect(error.message.slice(0, message.length)).toBe(message);
  expect(error.stack).toContain(`: ${error.message}\n`);
  expect(error.stack).toMatch(/at (async )?loadConfig .*error-stacks\.test\.ts:\d+/);
});

it("keeps errors, results and watch events in the order of the replies", async () => {
  const order: string[] = [];
  const note = (name: string) => () => order.push(name);
  await Promise.all([
    zk.get("/parent", { watch: note("event") }).then(note("first")),
    zk.get("/nope").catch(note("error")),
    zk.exists("/parent").then(note("second")),
    zk.getJson("/parent/child").catch(note("invalid")),
    zk.set("/parent", "new").then(note("write")),
  ]);
  expect(order).toEqual(["first", "error", "second", "invalid", "event", "write"]);
});
