// What the next role does with each held connection.
import { expect, test } from "vitest";
import { Fifo } from "../../../../../src/base/fifo.ts";
import type { Connection, Request } from "../../../../../src/core/pipeline/connections/connection.ts";
import { resubmit } from "../../../../../src/core/pipeline/hold/resubmit.ts";
import { WatchManager } from "../../../../../src/core/watch/watch-manager.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { newContext, openConnection, requestOf } from "../../../../support/core/pipeline-parts.ts";
import type { Overrides } from "../../../../support/override.ts";
import { override } from "../../../../support/override.ts";

const heldRequest = (kind: "read" | "write", isPending: boolean) =>
  override(requestOf({ op: kind === "read" ? OpCode.getData : OpCode.setData, body: new Uint8Array(0) }), {
    isPending,
    queue: new Fifo<Request>(),
  });

/** Resubmits one connection, and lists what was done with it. The server of the previous role had bulk writes. */
function stepsFor(
  fields: Overrides<Connection>,
  { offersBulkWrites = true, requests = [] as Request[], closesAt = -1 } = {},
) {
  const steps: string[] = [];
  const note = (step: string) => () => steps.push(step);
  const context = override(newContext(), {
    offersBulkWrites,
    connections: { adopt() {}, close: note("close") },
    leases: { kept: note("lease") },
    inboxes: { update: note("inbox") },
  });
  const connection = override(openConnection(context), { queue: { drain: () => requests }, ...fields });
  const take = (request: object): void => {
    steps.push("take");
    if (request === requests[closesAt]) connection.phase = "closed";
  };
  const state = {
    connections: [connection],
    sessions: [],
    watches: new WatchManager(() => {}),
    inputs: [],
    offersBulkWrites: true,
  };
  return { steps, writes: resubmit(context, state, { take }) };
}

test.each<[string, Overrides<Connection>, string[]]>([
  ["that is idle", {}, ["lease", "inbox"]],
  ["without a session", { session: null }, ["inbox"]],
])("a connection %s continues where it was", (_, fields, steps) => {
  expect(stepsFor(fields).steps).toEqual(steps);
});

test("only a client that relies on bulk operations is closed when they are gone", () => {
  const keeper = { dialect: { kind: "keeper" } } as const;
  const without = { offersBulkWrites: false, requests: [heldRequest("write", true)] };
  expect(stepsFor(keeper, without)).toEqual({ steps: ["close"], writes: 0 });
  expect([...stepsFor(keeper).steps, ...stepsFor({}, without).steps]).not.toContain("close");
});

test("requests enter the pipeline as new ones until their connection closes, and pending writes are counted", () => {
  const requests = [
    heldRequest("write", true),
    heldRequest("read", true),
    heldRequest("write", false),
    heldRequest("write", true),
  ];
  const { steps, writes } = stepsFor({}, { requests, closesAt: 2 });
  expect([steps.filter((step) => step === "take").length, writes]).toEqual([3, 1]);
  expect(requests.slice(0, 3)).toMatchObject(Array(3).fill({ isPending: false, queue: null }));
});
