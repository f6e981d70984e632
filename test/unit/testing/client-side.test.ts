import { expect, it } from "vitest";
import { ClientSide } from "../../../src/testing/client-side.ts";
import type {
  ClientConnection,
  ClientHandler,
} from "../../../src/transport/client-port/client-connection.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

it("frames sent while the server is not listening are delivered afterwards in order, unless the client is gone", () => {
  const side = new ClientSide();
  const received: string[] = [];
  const ignore = (): void => undefined;
  const listener = side.observe({
    opened: ignore,
    frame: (_connection, bytes) => void received.push(bytes.toString()),
    command: ignore,
    closed: ignore,
  });
  const stays = newConnection();
  const goes = { isOpen: true };
  const shared = Buffer.from("a");
  side.holdFrames();
  listener.frame(stays, shared);
  shared.write("x");
  listener.frame(goes as ClientConnection, Buffer.from("lost"));
  listener.frame(stays, Buffer.from("b"));
  expect(received).toEqual([]);
  goes.isOpen = false;
  side.releaseFrames();
  listener.frame(stays, Buffer.from("c"));
  expect(received).toEqual(["a", "b", "c"]);
});

it("breaking connections completes when all of them have closed, even if clients reconnect earlier", async () => {
  const side = new ClientSide();
  const destroyed: number[] = [];
  const ignore = (): void => undefined;
  const server: ClientHandler = { opened: ignore, frame: () => true, command: ignore, closed: ignore };
  const listener = side.observe(server);
  const [first, second, back] = [0, 1, 2].map((id) =>
    newConnection({ destroy: () => void destroyed.push(id) }),
  );
  listener.opened(first!);
  listener.opened(second!);

  const reported: string[] = [];
  const one = side.dropAll().then(() => reported.push("one"));
  const other = side.dropAll().then(() => reported.push("other"));
  listener.closed(first!);
  listener.opened(back!);
  await Promise.resolve();
  expect(reported).toEqual([]);
  listener.closed(second!);
  await Promise.all([one, other]);
  expect(destroyed).toEqual([0, 1, 0, 1]);
  expect(side.connectionCount).toBe(1);
});
