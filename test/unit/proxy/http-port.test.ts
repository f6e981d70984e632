import { Server } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHttpPort } from "../../../src/proxy/http-port.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

test("closing the port also closes its HTTP server, which has a timer", async () => {
  const port = await openHttpPort(
    {} as never,
    { host: "127.0.0.1", port: 0 },
    new ManualPorts().log,
    vi.fn(),
  );
  const close = vi.spyOn(Server.prototype, "close");
  onTestFinished(() => close.mockRestore());
  await port.close();
  expect(close).toHaveBeenCalledOnce();
});
