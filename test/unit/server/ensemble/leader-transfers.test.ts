// A further request or a stop arrives while the leadership is being transferred.

import { expect, test } from "vitest";
import type { TransferResult } from "../../../../src/core/zab/transfer/transfer-result.ts";
import { LeaderTransfers } from "../../../../src/server/ensemble/leader-transfers.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { newPeer } from "../../../support/servers/server-parts.ts";

function transferring() {
  const peer = newPeer({ state: "leading", isServing: true });
  const inputs: string[] = [];
  const transfers = new LeaderTransfers(peer, ({ kind }) => inputs.push(kind));
  const end = (outcome: TransferResult["outcome"]) =>
    transfers.observe([{ kind: "transferEnded", result: { outcome, leader: undefined, message: "" } }]);
  const started = () => inputs.filter((kind) => kind === "transferRequested").length;
  return { peer, transfers, first: transfers.request(2), end, started };
}

test("a second request is rejected, and the first gets its result", async () => {
  const { transfers, first, end } = transferring();
  const second = transfers.request(3);
  end("handedOver");
  expect((await second).outcome).toBe("rejected");
  expect((await first).outcome).toBe("handedOver");
});

test.each([
  ["failed", "leading", 2],
  ["handedOver", "following", 1],
] as const)(
  "a resignation waits for the result %s, and acts only as a leader",
  async (outcome, state, count) => {
    const { peer, transfers, end, started } = transferring();
    const resigned = transfers.resign();
    expect([await hasSettled(resigned), started()]).toEqual([false, 1]);
    override(peer, { state });
    end(outcome);
    expect([await hasSettled(resigned), started()]).toEqual([state === "following", count]);
  },
);

test("a stop fails the pending request and rejects later ones", async () => {
  const { transfers, first } = transferring();
  transfers.beginStop();
  transfers.close();
  const results = Promise.all([first, transfers.request(3)]);
  expect(await hasSettled(results)).toBe(true);
  expect(await results).toMatchObject([{ outcome: "failed" }, { outcome: "rejected" }]);
});
