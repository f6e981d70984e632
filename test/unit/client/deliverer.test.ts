import { expect, test } from "vitest";
import { Deliverer } from "../../../src/client/deliverer.ts";
import { ClosedError } from "../../../src/client/index.ts";
import { Call } from "../../../src/client/machine/call.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { nextTurn } from "../../support/held-calls.ts";

const fail = () => {
  throw new ClosedError("closed");
};
const KINDS = ["result", "converted", "unconvertible", "error", "event"];

test.each(KINDS)("whatever follows a delivery of the kind %s keeps its order", async (first) => {
  for (const kinds of KINDS.flatMap((second) => KINDS.map((third) => [first, second, third]))) {
    const deliverer = new Deliverer("");
    const order: number[] = [];
    let count = 0;
    const deliver = (kind: string) => {
      const number = count++;
      const note = () => void order.push(number);
      if (kind === "event") return deliverer.notify(note, { type: "created", path: "/", zxid: undefined });
      const call = new Call(OpCode.getData, "/");
      new Promise((resolve, reject) => Object.assign(call, { resolve, reject })).then(note, note);
      if (kind === "error") call.error = new ClosedError("closed");
      else if (kind !== "result") call.convert = kind === "converted" ? String : fail;
      deliverer.settle(call);
    };
    for (const kind of kinds) {
      deliver(kind);
      queueMicrotask(() => deliver("result"));
    }
    await nextTurn();
    expect(order, kinds.join()).toEqual([0, 1, 2, 3, 4, 5]);
  }
});
