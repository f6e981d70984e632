import { expect, test, vi } from "vitest";
import { readMemoryReport, writeMemoryReport } from "../../../../src/core/zab/memory-report.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { newContext, newMachine } from "../../../support/core/pipeline-parts.ts";
import { override } from "../../../support/override.ts";
import { loneContext } from "../../../support/zab/lone-learner.ts";

test.each([
  [2, 5000, [[2, 4096]], []],
  [2, 0, [[2, 1024]], []],
  [2, 2 ** 50, [[2, 2 ** 41 - 1024]], []],
  [2, Infinity, [], []],
  [4, 5000, [], [[4]]],
  [9, 5000, [], [[9]]],
])("the capacity of server %i, %d bytes, counts as %j", (sid, capacityBytes, reported, left) => {
  const memory = { memberReported: vi.fn(), memberLeft: vi.fn() };
  const body = new JuteWriter();
  writeMemoryReport(body, override(newContext().memory, { check: () => ({ capacityBytes }) }));
  readMemoryReport(body.bytes(), sid, override(loneContext().context, { server: newMachine({ memory }) }));
  expect([memory.memberReported.mock.calls, memory.memberLeft.mock.calls]).toEqual([reported, left]);
});
