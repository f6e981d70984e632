import { once } from "node:events";
import { createServer } from "node:net";
import { expect, test, vi } from "vitest";
import { freeBasePort, freePort } from "../support/free-port.ts";

test("a reserved port can be listened on, and another test run cannot reserve it", async () => {
  const base = await freeBasePort([0, 707]);
  const single = await freePort();
  // A second copy of the module shares no memory with the first, like that of another process.
  const path = "../support/free-port.ts?another-run";
  const other = await vi.importActual<typeof import("../support/free-port.ts")>(path);

  for (const port of [base, base + 707, single]) {
    expect(await other.reserve([port])).toBe(false);
    const server = createServer().listen(port, "127.0.0.1");
    await once(server, "listening");
    await once(server.close(), "close");
  }
});
