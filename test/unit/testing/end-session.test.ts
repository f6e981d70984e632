import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { endSession } from "../../../src/testing/end-session.ts";
import { frame } from "../../support/clients/wire-client.ts";
import { CoreHarness } from "../../support/core/core-harness.ts";

it.each([
  ["displaced", "displaced", "closed"],
  ["displaced", "unknown"],
])(
  "a session is taken over again if its client has reconnected before the close (%#)",
  async (...outcomes) => {
    const server = createServer((socket) =>
      socket.once("data", (request: Buffer) => {
        const outcome = outcomes.shift();
        const response = Buffer.alloc(20);
        // The session's id moves from the ConnectRequest to the ConnectResponse.
        if (outcome !== "unknown") request.copy(response, 8, 20, 28);
        socket.write(frame(response));
        socket.end(outcome === "closed" ? frame(Buffer.alloc(16)) : "");
      }),
    ).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    await endSession(
      "127.0.0.1",
      (server.address() as AddressInfo).port,
      new CoreHarness().connect().sessionId,
    );
    expect(outcomes).toEqual([]);
  },
);
