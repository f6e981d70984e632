import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import { NodeLink } from "../../../../src/transport/server-links/node-link.ts";
import { HeldCalls, nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";

test.each([[[100_000]], [[50_000, 50_000]], [[100_000, 100_000]]])(
  "every waiter is called once, after two blocked turns of %j bytes have left intact",
  async (sizes) => {
    const writes = new HeldCalls();
    const [sent, taken]: [Buffer[], Buffer[]] = [[], []];
    const take = (chunks: Uint8Array[], done: () => void) =>
      writes.call().then(() => {
        taken.push(...chunks.map((chunk) => Buffer.from(chunk)));
        done();
      });
    const socket = override(new Socket(), {
      _write: (chunk, _encoding, done) => take([chunk], done),
      _writev: (chunks, done) =>
        take(
          chunks.map(({ chunk }) => chunk),
          done,
        ),
    });
    const link = new NodeLink(socket, "peer");
    const drained = vi.fn();
    for (const before of [0, 2]) {
      for (let turn = 0; turn < 2; turn++) {
        for (const size of sizes) {
          sent.push(Buffer.alloc(size, sent.length));
          link.write(sent.at(-1)!);
        }
        link.whenDrained(() => drained());
        await nextTurn();
      }
      await writes.resolve(before);
      expect(drained).toHaveBeenCalledTimes(before);
      await writes.resolve(before + 1);
      expect(drained).toHaveBeenCalledTimes(before + 2);
    }
    expect(Buffer.concat(taken).equals(Buffer.concat(sent))).toBe(true);
  },
);
