import { expect, it } from "vitest";
import { NoHalt } from "../../../../sim/checkers/no-halt.ts";
import { Repair } from "../../../../sim/checkers/repair.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { FakeFacts, fromLeader, fromLearner, int, quiet, show, z } from "./bad-history.ts";

it.each([
  ["lacks its last txn", [1], 1, "damaged server 1 had 1:2, and counts for a leader with 1:1"],
  ["lacks it, and the server abstains", [1], -1, quiet],
  ["has it", [1, 3], 1, quiet],
])("checks a damaged server's ACKEPOCH if the leader %s", (_, holders, epoch, verdict) => {
  const facts = new FakeFacts();
  facts.log(z(1, 1), z(0, 0));
  facts.log(z(1, 2), z(1, 1), holders);
  const offer = fromLeader(PacketType.LEADERINFO, z(2, 0));
  const answer = fromLearner(PacketType.ACKEPOCH, z(0, 0), int(epoch));
  expect(show(new Repair(), facts, { kind: "damaged", server: 1 }, offer, answer)).toEqual([
    quiet,
    quiet,
    verdict,
  ]);
});

it("fails on a safety halt", () => {
  const message = "this server has stopped serving to protect data: server 2 holds txns";
  const output = { kind: "logLine", server: 1, level: "error", message } as const;
  expect(show(new NoHalt(), new FakeFacts(), output, { ...output, message: "leading" })).toEqual([
    `server 1: ${message}`,
    quiet,
  ]);
});
