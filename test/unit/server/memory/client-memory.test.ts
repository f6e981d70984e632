import { expect, test } from "vitest";
import { watchMemory } from "../../../../src/server/memory/client-memory.ts";
import { ProcessBudget } from "../../../../src/server/memory/process-budget.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { newProcessMemory, serverParts } from "../../../support/servers/server-parts.ts";
import { newConnection } from "../../../support/transport/transport-parts.ts";

test.each([
  [500, [3]],
  [501, [3, 4]],
  [801, [3, 4, 1]],
  [2000, [3, 4, 1]],
])("shedding %i of 1000 bytes of watches closes the connections %j", (bytes, expected) => {
  const counts = [20, 0, 50, 30];
  const closed: number[] = [];
  const machine = newMachine({ watches: { bytes: 1000, pathCountOf: (id) => counts[id - 1] } });
  watchMemory({
    machine: () => machine,
    gateway: {
      limitOutput() {},
      connections: () => counts.map((_, at) => newConnection({ id: at + 1 })),
      closeConnection: (id: number) => closed.push(id),
    },
    log: SILENT_LOG,
  }).shed(bytes, "");
  expect(closed).toEqual(expected);
});

test("a server's heap is shared with all other servers, and one that ends takes only its own clients along", () => {
  const memory = newProcessMemory();
  const budgets = [1, 2, 3].map(() => new ProcessBudget(null, memory));
  const alone = budgets[0]!.heapBytesMax;
  for (const budget of budgets) {
    budget.serves({
      memory: () => ({ usedBytes: 0, reservedBytes: 0, structureFullness: 0, heapBytes: 100 }),
    });
    budget.backlogs(null);
    budget.servesClients({ ...serverParts(), log: SILENT_LOG });
  }
  const states = budgets.toReversed().map((budget) => {
    const state = [alone - budgets[0]!.heapBytesMax, memory.arbiter.clients.size];
    budget.release();
    return state;
  });
  expect(states).toEqual([
    [200, 6],
    [100, 4],
    [0, 2],
  ]);
});
