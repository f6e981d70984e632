// The options of a call apply to each of its requests.
import { afterEach, describe, expect, vi } from "vitest";
import { ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import { CallDispatcher } from "../../../src/client/call-dispatcher.ts";
import { type CallOptions, type Client, op } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { collect, NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { faultAt, resultOf, scenario } from "../../support/recipes/scenario.ts";

afterEach(() => void vi.restoreAllMocks());

const OPTIONS = { signal: NEVER_ABORTED, deadlineMs: 5000, retry: false } satisfies Required<CallOptions>;

const CALLS: Record<string, (zk: Client, options: CallOptions) => Promise<unknown>> = {
  "a put that creates": (zk, options) => zk.put("/new", "1", options),
  "a put that keeps the mode": (zk, options) => zk.put("/p/a", "1", { ...options, mode: "persistent" }),
  "a put that changes the mode": (zk, options) => zk.put("/p/a", "1", { ...options, mode: "ephemeral" }),
  createAll: (zk, options) => zk.createAll("/x/y/z", options),
  ensurePath: (zk, options) => zk.ensurePath("/x/y/z", options),
  "a protected create": (zk, options) =>
    zk.createAll("/x/n-", { ...options, mode: "ephemeral-sequential", protection: "guid" }),
  "an update": (zk, options) => zk.updateText("/p/a", () => "2", options),
  "an update that creates": (zk, options) => zk.updateText("/new", () => "2", { ...options, initial: "1" }),
  getMany: (zk, options) => zk.getMany(["/p/a", "/p/b"], options),
  childrenWithData: (zk, options) => zk.childrenWithData("/p", options),
  childrenPage: (zk, options) => zk.childrenPage("/p", options),
  childrenPages: (zk, options) => collect(zk.childrenPages("/p", { ...options, pageSize: 1 })),
  deleteAll: (zk, options) => zk.deleteAll("/p", { ...options, batchSize: 2 }),
};

describe.each(["with", "without"])("on a server %s bulk operations", (offer) => {
  for (const [name, call] of Object.entries(CALLS))
    scenario(`${name} passes on every option`, async (a, b) => {
      if (offer === "without") vi.spyOn(ServerOffer.prototype, "has").mockReturnValue(false);
      await b.zk.multi(["/p", "/p/a", "/p/b"].map((path) => op.create(path, { data: "1" })));
      const submit = vi.spyOn(CallDispatcher.prototype, "submit");
      await call(a.zk, OPTIONS);
      expect(submit).toHaveBeenCalled();
      for (const [, options] of submit.mock.calls) {
        expect(options?.signal).toBe(OPTIONS.signal);
        expect(options?.deadlineMs).toBeLessThanOrEqual(OPTIONS.deadlineMs);
        expect(options?.retry).toBe(OPTIONS.retry);
      }
    });
});

for (const retry of [true, false])
  scenario(
    `a put with retry ${retry} overrides the client's policy after a connection loss`,
    async (a) => {
      await a.zk.create("/z");
      faultAt(a, [OpCode.exists], "loseReply", 100);
      expect(await resultOf(a.zk.put("/z", "1", { mode: "persistent", retry }))).toMatch(
        retry ? /^ok/ : /^Connection/,
      );
    },
    { retry: !retry },
  );
