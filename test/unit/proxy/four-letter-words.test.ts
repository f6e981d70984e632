import { expect, test, vi } from "vitest";
import { respondToWord, WORDS } from "../../../src/proxy/four-letter-words.ts";
import { SessionProxy } from "../../../src/proxy/proxy.ts";
import { ServerDialer } from "../../../src/proxy/server-dialer.ts";
import { type ServerHealth, ServerPool } from "../../../src/proxy/server-pool.ts";
import type { ClientConnection } from "../../../src/transport/client-port/client-connection.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import type { Overrides } from "../../support/override.ts";
import { proxyOptions, proxyPorts } from "../../support/proxy/proxy-parts.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

function ask(word: string, health: ServerHealth) {
  const ports = new ManualPorts();
  const pool = new ServerPool([{ host: "a", port: 1 }], ports.rng, () => {});
  pool.checked(pool.servers[0]!, health, "", 0);
  const parts: Buffer[] = [];
  const sendPart = (part: Uint8Array) => void parts.push(Buffer.from(part));
  const client = { sendPart, send: vi.fn(sendPart) } satisfies Overrides<ClientConnection>;
  respondToWord(
    {
      ...ports,
      pool,
      dialer: new ServerDialer(proxyPorts(ports), () => {}),
      status: () => new SessionProxy(proxyOptions(), proxyPorts()).status(),
    },
    newConnection(client),
    word,
    Buffer.alloc(WORDS.argumentBytesOf(word)),
  );
  return { ports, client, reply: () => parts.join("") };
}

test.each([
  ["isro", "serving", /^rw$/],
  ["isro", "readOnly", /^ro$/],
  ["isro", "down", /^null$/],
  ["mntr", "proxy", /not currently serving/],
] as const)("%s with a server that is %s", (word, health, expected) => {
  expect(ask(word, health).reply()).toMatch(expected);
});

test("only small letters make a word", () => {
  expect(
    ["aaaa", "zzzz", "ruoK", "GET "].map((text) => WORDS.wordOf(Buffer.from(text).readInt32BE())),
  ).toEqual(["aaaa", "zzzz", undefined, undefined]);
});

test("a word is passed on with its argument, and an unfinished reply ends after 30 s", () => {
  const { ports, client, reply } = ask("stmk", "serving");
  const [link, input] = [ports.dialed[0]!, Buffer.alloc(1)];
  link.handler.opened();
  for (const digit of "306") link.handler.received(input.fill(digit));
  ports.tick();
  expect([ports.sentBytes, ports.nowMs, link.isClosed, reply()]).toEqual([12, 30_000, true, "306"]);
  expect(client.send.mock.calls).toEqual([[Buffer.alloc(0), true]]);
});
