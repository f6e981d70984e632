import { Server } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHttpPort } from "../../../src/proxy/http-port.ts";
import { SessionProxy } from "../../../src/proxy/proxy.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";
import { proxyOptions, proxyPorts } from "../../support/proxy/proxy-parts.ts";

test("closing the port also closes its HTTP server, which has a timer", async () => {
  const port = await openHttpPort(
    new SessionProxy(proxyOptions(), proxyPorts()),
    { host: "127.0.0.1", port: 0 },
    new ManualPorts().log,
    vi.fn(),
  );
  const close = vi.spyOn(Server.prototype, "close");
  onTestFinished(() => close.mockRestore());
  await port.close();
  expect(close).toHaveBeenCalledOnce();
});
