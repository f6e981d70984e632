import { expect, it } from "vitest";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import { ConnectionOutput } from "../../../../src/transport/client-port/connection-output.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { override } from "../../../support/override.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";

it("output that only moves into the kernel's buffer is no progress", () => {
  const socket = override(new FakeSocket(), { writableLength: 300_000, write() {} });
  const output = new ConnectionOutput(socket);
  output.write(new Uint8Array(300_000));
  output.check(0);
  socket.writableLength = 200_000;
  expect(output.check(100_000).isMoving).toBe(false);
  socket.writableLength = 150_000;
  expect(output.check(100_000).isMoving).toBe(true);
});

it("a blocked write that refills the kernel's buffer is progress", () => {
  const output = new ConnectionOutput(override(new FakeSocket(), { writableLength: 300_000, write() {} }));
  output.write(new Uint8Array(300_000));
  const moves = [0, 56_000, 56_000, 59_000].map((bytes) => output.check(bytes).isMoving);
  expect(moves).toEqual([false, false, false, true]);
});

it.each([39, 5000, 100_000])(
  "writes of %i bytes behind a stuck queue of an I/O thread are no progress",
  (bytes) => {
    const link = new ThreadLink({ post() {}, soon() {} }, new BacklogBudget(0));
    const output = new ConnectionOutput(link.open(1, 0, false));
    output.write(new Uint8Array(300_000));
    for (let check = 0; check < 10; check++) {
      expect(output.check(4_000_000).isMoving).toBe(false);
      output.write(new Uint8Array(bytes));
    }
  },
);
