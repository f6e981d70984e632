import { expect, onTestFinished, test, vi } from "vitest";
import { log, report } from "../../../../src/recipes/shared/report.ts";
import { startTestServer } from "../../../../src/testing/index.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";

test.each([
  ["closed", new Error("closed", { cause: "a detail" })],
  ["connection refused", new AggregateError([new Error("connection refused")])],
  ['{"status":500}', { status: 500 }],
  ['{"status":503}', Object.assign(Object.create(null), { status: 503 })],
])("an error without a listener is logged as %s", (reason, error) => {
  const warned = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warned.mockRestore());
  report("a job has failed", error, { client: idleClient() });
  expect(warned).toHaveBeenCalledWith(`a job has failed: ${reason}`);
});

test("a warning escapes the control characters and line breaks of an error", async () => {
  await using server = await startTestServer();
  const warn = vi.fn();
  const zk = await server.connect({ log: { debug() {}, info() {}, warn } });
  log(zk, "/jobs/a has become a dead letter", new Error("数据\nforged\x1b[2J\u2028"));
  expect(warn.mock.lastCall![1]).toBe("/jobs/a has become a dead letter: 数据\\u000aforged\\u001b[2J\\u2028");
});
