import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { expect, it } from "vitest";
import { breakOff } from "../../../src/testing/fault-leg.ts";

it("closes a socket whose end() is still pending", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1").on("error", () => {});
  const [socket] = (await once(server, "connection")) as [Socket];
  socket.end();
  process.nextTick(breakOff, socket);
  expect(await once(socket, "close")).toEqual([false]);
  client.destroy();
});
