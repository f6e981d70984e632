import { Socket } from "node:net";
import { expect, test } from "vitest";
import { Report } from "../../../../src/transport/io-threads/channel.ts";
import { IoThreads } from "../../../../src/transport/io-threads/io-threads.ts";
import { ThreadLink } from "../../../../src/transport/io-threads/thread-link.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { EMPTY_STORES, IGNORING_OBSERVER, newIoThread } from "../../../support/transport/transport-parts.ts";

const newLink = () => new ThreadLink({ post() {}, soon() {} }, { sharedBytes: 0 });
const answerProbe = (link: ThreadLink) => link.handle(Report.probed, 0, Buffer.alloc(0));

test("a client goes to the least busy thread that does not lag, which may have lagged before", () => {
  const [pool, links, chosen] = [new IoThreads(), [newLink(), newLink(), newLink()], [] as number[]];
  pool.threads = [9, 1, 5].map((connectionCount, at) =>
    newIoThread({ connectionCount, link: links[at]!, accept: () => chosen.push(at) }),
  );
  const accept = () => pool.accept(new Socket(), IGNORING_OBSERVER);
  accept();
  for (const at of [1, 2, 0]) {
    for (const nowMs of [0, 100, 200]) links[at]!.check(nowMs, 100);
    accept();
  }
  answerProbe(links[2]!);
  accept();
  expect(chosen).toEqual([1, 2, 0, 1, 2]);
});

test("a reload waits for the last thread", async () => {
  const [pool, loads] = [new IoThreads(), new HeldCalls()];
  pool.threads = Array(2).fill(newIoThread({ load: loads.call }));
  const loaded = pool.load(EMPTY_STORES);
  for (const at of [0, 1]) {
    await loads.resolve(at);
    expect(await hasSettled(loaded)).toBe(at === 1);
  }
});

test("the answer to an earlier probe does not end a later wait for reads", () => {
  const [link, ended] = [newLink(), [] as number[]];
  for (const wait of [1, 2]) link.afterReads(() => ended.push(wait));
  answerProbe(link);
  expect(ended).toEqual([1]);
});

test("every socket learns of each stall, which counts from the last answered probe", () => {
  const [link, unread] = [newLink(), [] as number[]];
  for (const id of [1, 2]) link.open(id, 0, true).onUnread = (ms) => unread.push(ms) > 0 && id === 1;
  expect([0, 100, 200].map((nowMs) => link.check(nowMs, 100))).toEqual([true, true, false]);
  answerProbe(link);
  link.check(300, 100);
  answerProbe(link);
  expect([400, 500, 600].map((nowMs) => link.check(nowMs, 100))).toEqual([true, true, false]);
  expect(unread).toEqual([200, 300, 200, 300].flatMap((ms) => [ms, ms]));
});
