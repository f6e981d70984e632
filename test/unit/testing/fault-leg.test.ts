import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, test } from "vitest";
import { breakOff, faultless, Leg } from "../../../src/testing/fault-leg.ts";

function create() {
  const [fault, delivered] = [faultless(), [] as string[]];
  const write = (what: unknown) => delivered.push(String(what));
  const leg = new Leg({ write, end: () => write("finished"), resetAndDestroy: () => write("broken") }, fault);
  return { fault, delivered, leg };
}

test.each(["finished", "broken"] as const)("all held data arrives before a stream is %s", (ending) => {
  const { fault, delivered, leg } = create();
  fault.isHolding = true;
  for (const what of [Buffer.from("a"), Buffer.from("b"), ending]) leg.take(what);
  expect(delivered).toEqual([]);
  fault.isHolding = false;
  leg.flow();
  expect(delivered).toEqual(["a", "b", ending]);
});

test("data that follows the end of a delay does not overtake the delayed data", () => {
  const { fault, delivered, leg } = create();
  for (const delayMs of [3_600_000, 0]) {
    fault.delayMs = delayMs;
    leg.take(Buffer.from("a"));
  }
  leg.end();
  expect(delivered).toEqual([]);
});

test("closes a socket whose end() is still pending", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1").on("error", () => {});
  const [socket] = (await once(server, "connection")) as [Socket];
  socket.end();
  process.nextTick(breakOff, socket);
  expect(await once(socket, "close")).toEqual([false]);
  client.destroy();
});
