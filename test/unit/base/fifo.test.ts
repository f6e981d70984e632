import { describe, expect, it } from "vitest";
import { Fifo } from "../../../src/base/fifo.ts";
import { createPrng } from "../../../src/base/prng.ts";

describe("a Fifo", () => {
  it.each([3, 40, 3000])("behaves like an array in runs of up to %i operations", (runMax) => {
    const rng = createPrng(runMax);
    const fifo = new Fifo<number>();
    let model: number[] = [];
    let next = 0;
    for (let run = 0; run < 200; run++) {
      const count = rng.below(runMax + 1);
      const kind = rng.below(20);
      if (kind < 9) {
        for (let i = 0; i < count; i++) fifo.push(next + i);
        for (let i = 0; i < count; i++) model.push(next++);
      } else if (kind < 18) {
        const shifted = Array.from({ length: count }, () => fifo.shift());
        expect(shifted.join()).toBe(Array.from({ length: count }, () => model.shift()).join());
      } else if (kind === 18) {
        fifo.truncate((model.length = rng.below(model.length + 1)));
      } else {
        expect(fifo.drain().join()).toBe(model.join());
        model = [];
      }
      expect([...fifo].join()).toBe(model.join());
      expect([fifo.length, fifo.peek()]).toEqual([model.length, model[0]]);
      for (const at of [-1, model.length - 1, model.length]) expect(fifo.at(at)).toBe(model[at]);
    }
  });
});
