import { Readable } from "node:stream";
import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { RemoteAuthors } from "../../../../src/server/history/remote-authors.ts";
import { range } from "../../../support/data/storage.ts";

const change = (session: number, dataLength = 0) => ({
  type: "change",
  session: `0x${session}`,
  zxid: "0x1",
  after: { stat: { dataLength } },
});

/** Member 2 knows the even sessions, and member 3 the odd ones except for session 1. */
function members() {
  const clock = new VirtualClock();
  const authors = new RemoteAuthors(clock);
  const query = vi.fn(async (id: number, _command: string, parameters: URLSearchParams) => {
    const sessions = parameters
      .get("writes")!
      .split(",")
      .map((write) => write.split("@")[0]);
    const known = sessions.filter((session) => session !== "0x1" && Number(session) % 2 === id % 2);
    return JSON.stringify({
      authors: Object.fromEntries(known.map((session) => [session, { addresses: [session] }])),
    });
  });
  const complete = async (lines: readonly object[]) => {
    const completed: object[] = [];
    for await (const line of authors.completed(Readable.from(lines), { others: () => [2, 3], query }))
      completed.push(line);
    return completed;
  };
  return { clock, query, complete };
}

const withAuthor = (line: { session: string }) => ({ ...line, addresses: [line.session] });

test.each([
  [1, 0, 1],
  [100, 0, 1],
  [101, 0, 2],
  [250, 0, 3],
  [6, 600_000, 3],
])(
  "%i changes of %i bytes get their authors in %i lookups, and keep their order",
  async (count, bytes, lookups) => {
    const { complete, query } = members();
    const lines = range(2, count + 1).map((session) => change(session, bytes));
    expect(await complete([...lines, { type: "gap" }])).toEqual([...lines.map(withAuthor), { type: "gap" }]);
    expect(query).toHaveBeenCalledTimes(2 * lookups);
  },
);

test("a session is looked up once per query, even if nobody knows it, and a local author is kept", async () => {
  const { complete, query } = members();
  const local = { ...change(2), addresses: ["local"] };
  expect(await complete(range(1, 100).flatMap(() => [change(1), local, change(2)]))).toEqual(
    range(1, 100).flatMap(() => [change(1), local, withAuthor(change(2))]),
  );
  expect(query).toHaveBeenCalledTimes(2);
});

test.each([
  [0, false],
  [3000, true],
])("a member that fails after %i ms is left out for 30 s: %s", async (delayMs, isLeftOut) => {
  const { complete, query, clock } = members();
  const lines = [change(2), change(3)];
  const [partial, full] = [[change(2), withAuthor(change(3))], lines.map(withAuthor)];
  for (let outage = 0; outage < 2; outage++) {
    query.mockImplementationOnce(() => clock.advance(delayMs).then(() => Promise.reject(new Error("down"))));
    expect(await complete(lines)).toEqual(partial);
    await clock.advance(29_000);
    expect(await complete(lines)).toEqual(isLeftOut ? partial : full);
    await clock.advance(1000);
    expect(await complete(lines)).toEqual(full);
  }
});

test("an empty list of addresses is completed, and the server's own changes are not", async () => {
  expect(await members().complete([{ ...change(2), addresses: [] }, change(0)])).toEqual([
    withAuthor(change(2)),
    change(0),
  ]);
});
