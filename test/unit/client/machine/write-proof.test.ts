// Grace counts from `confirmedMs`. If that time is too late, a hold can outlast its session.
import { expect, test } from "vitest";
import { Call, CallState } from "../../../../src/client/machine/call.ts";
import { WriteProof } from "../../../../src/client/machine/write-proof.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { NoOperation } from "../../../../src/protocol/operations/operation.ts";

/** Returns a function that ends the call and returns the confirmed time. */
function submit(proof: WriteProof, nowMs: number, op: number = OpCode.setData) {
  const call = new Call(op, "/a");
  proof.submitted(call, nowMs);
  return (result: object = {}): number => {
    Object.assign(call, { state: CallState.settled }, result);
    proof.settle();
    return proof.confirmedMs;
  };
}

test("a write confirms the time of its own submission, while later writes are pending", () => {
  const proof = new WriteProof();
  const [first, second] = [submit(proof, 10), submit(proof, 20)];
  expect(first()).toBe(10);
  const third = submit(proof, 30);
  submit(proof, 40);
  expect(second()).toBeLessThanOrEqual(20);
  expect(third()).toBe(30);
});

test.each([
  ["a read", OpCode.getData, {}],
  ["a failed write", OpCode.setData, { error: new Error("connection lost") }],
  ["a failed multi", OpCode.multi, { value: [{ type: NoOperation.error }] }],
  ["an empty multi", OpCode.multi, { value: [] }],
])("%s confirms nothing, and the next write does", (_name, op, result) => {
  const proof = new WriteProof();
  expect(submit(proof, 10)()).toBe(10);
  expect(submit(proof, 20, op)(result)).toBe(10);
  expect(submit(proof, 30)()).toBe(30);
});
