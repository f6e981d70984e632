import { expect, onTestFinished, test, vi } from "vitest";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { frame, requestBytes } from "../../support/clients/wire-client.ts";
import { secureServer } from "../../support/security/secure-server.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";
import { ScriptedServer } from "../../support/servers/scripted-server.ts";
import { until } from "../../support/until.ts";

const DEADLINE_MS = 30_000;
const STAT = Buffer.alloc(68);

/** Connects a client through a proxy, and returns the configuration that it reads with a watch. */
async function watchConfig(flags = {}) {
  const server = await ScriptedServer.start();
  const proxy = await inProcessProxy(server.address, { fixedServers: true, ...flags });
  onTestFinished(() => server.close());
  const client = await proxy.connect();
  const reply = client.awaitReply(7);
  const path = frame(Buffer.from("/zookeeper/config"));
  client.sendFrame(Buffer.concat([requestBytes(7, OpCode.getData), path, Buffer.of(1)]));
  await until("the request arrives", () => server.requests.length > 0, DEADLINE_MS);
  server.reply(7, Buffer.concat([frame(Buffer.from("server.1=a:1:2;a:3")), STAT]));
  return { proxy, config: String((await reply).body.subarray(4, -STAT.length)) };
}

test("hides the client addresses from a watcher of the configuration", async () => {
  expect((await watchConfig()).config).toBe("server.1=a:1:2");
});

test("rejects connections above the limit", async () => {
  const { proxy } = await watchConfig({ maxConnections: 1 });
  await expect(proxy.connect()).rejects.toThrow();
});

test("adds no drain listener for a small request", async () => {
  using whenDrained = vi.spyOn(SocketLink.prototype, "whenDrained");
  await watchConfig();
  expect(whenDrained).not.toHaveBeenCalled();
});

test("warns if a server requires a login for reading the membership", async () => {
  const { plain } = await secureServer({
    "enforce.auth.enabled": "true",
    "enforce.auth.schemes": "digest",
  });
  const { log } = await inProcessProxy(plain);
  await expect
    .poll(() => log.messages("warn").join(), { timeout: DEADLINE_MS })
    .toContain("requires a login");
});
