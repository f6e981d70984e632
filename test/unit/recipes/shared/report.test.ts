import { expect, onTestFinished, test, vi } from "vitest";
import { report } from "../../../../src/recipes/shared/report.ts";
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
