import { expect, it } from "vitest";
import { HANDSHAKES_RUNNING_MAX, HandshakeQueue } from "../../../../src/transport/tls/handshake-queue.ts";

it("starts one handshake per turn, up to the limit, and continues when one ends or is slow", () => {
  const soon: (() => void)[] = [];
  const slots = new Set<() => void>();
  const queue = new HandshakeQueue({
    soon: (callback) => void soon.push(callback),
    after(_, callback) {
      slots.add(callback);
      return () => slots.delete(callback);
    },
  });
  const started: number[] = [];
  const ends = Array.from({ length: 5000 }, (_, at) => queue.add(() => void started.push(at)));
  const startedIn = (turns: number): number[] => {
    for (let turn = 0; turn < turns; turn++) for (const callback of soon.splice(0)) callback();
    return started.splice(0);
  };
  expect(startedIn(1)).toEqual([0]);
  expect(startedIn(100)).toHaveLength(HANDSHAKES_RUNNING_MAX - 1);
  ends[HANDSHAKES_RUNNING_MAX]!();
  ends[0]!();
  expect(startedIn(100)).toEqual([HANDSHAKES_RUNNING_MAX + 1]);
  [...slots][0]!();
  expect(startedIn(100)).toEqual([HANDSHAKES_RUNNING_MAX + 2]);
});
