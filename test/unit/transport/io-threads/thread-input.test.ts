import { expect, test } from "vitest";
import { BacklogBudget } from "../../../../src/transport/client-port/backlog-budget.ts";
import { Channel, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import { SocketRelay } from "../../../../src/transport/io-threads/socket-relay.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";

// Requests behind a handshake rely on this to find the close behind them.
test.each([[["end"]], [["bytes"]], [["bytes", "end"]]])(
  "afterReads waits for the %j that a thread has yet to read",
  (arrived) => {
    const immediates = [] as (() => void)[];
    const seen = [] as string[];
    const socket = new FakeSocket();
    const soon = (callback: () => void): void => void immediates.push(callback);
    const endTurn = (): void => {
      for (const callback of immediates.splice(0)) callback();
    };
    const postTo = (other: () => SocketRelay | ThreadLink) => (batch: ArrayBuffer) =>
      readBatch(batch, (...record) => other().handle(...record));
    const relay: SocketRelay = new SocketRelay(new Channel({ soon, post: postTo(() => link) }), { soon });
    const link: ThreadLink = new ThreadLink({ soon, post: postTo(() => relay) }, new BacklogBudget(0));
    relay.add(1, (onBytes) => socket.on("bytes", onBytes));
    const remote = link.open(1, 0, true).deliverTo(
      () => void seen.push("bytes"),
      () => {},
    );
    remote.on("end", () => seen.push("end")).afterReads(() => seen.push("callback"));
    endTurn();
    // At worst, the thread gets the request just after it has polled its sockets. Each later poll yields one event.
    for (const event of arrived) {
      endTurn();
      socket.emit(event, Buffer.alloc(20));
    }
    while (immediates.length > 0) endTurn();
    expect(seen).toEqual([...arrived, "callback"]);
  },
);

test("a thread's input keeps its order through every sequence of five pauses, resumes, arrivals and turns", () => {
  const immediates: (() => void)[] = [];
  const link = new ThreadLink(
    { soon: (callback) => void immediates.push(callback), post() {} },
    new BacklogBudget(0),
  );
  for (let sequence = 0; sequence < 4 ** 5; sequence++) {
    const sent: number[] = [];
    const seen: number[] = [];
    const remote = link.open(sequence, 0, true).deliverTo(
      (bytes) => void seen.push(...bytes),
      () => {},
    );
    const steps = [
      () => remote.pause(),
      () => remote.resume(),
      () => remote.received(Buffer.of(sent.push(sent.length + 1))),
      () => immediates.shift()?.(),
    ];
    for (const digit of sequence.toString(4).padStart(5, "0")) steps[Number(digit)]!();
    remote.resume();
    while (immediates.length > 0) immediates.shift()!();
    expect(seen).toEqual(sent);
  }
});
