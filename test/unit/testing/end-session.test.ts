import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { endSession } from "../../../src/testing/end-session.ts";
import { frame } from "../../support/clients/wire-client.ts";
import { CoreHarness } from "../../support/core/core-harness.ts";

/** Ends a session on a server that handles each connection as the next of `outcomes` says. */
async function endWith(outcomes: string[]): Promise<void> {
  const server = createServer((socket) =>
    socket.once("data", () => {
      const outcome = outcomes.shift();
      const response = Buffer.alloc(20);
      // Any session id but 0 accepts the handshake.
      if (outcome !== "unknown") response[15] = 1;
      if (outcome !== "not serving") socket.write(frame(response));
      socket.end(outcome === "closed" ? frame(Buffer.alloc(16)) : "");
    }),
  ).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await endSession("127.0.0.1", port, new CoreHarness().connect().sessionId);
}

it.each([
  ["displaced", "displaced", "closed"],
  // The last connection is a new session, whose reply shows that the close has been applied.
  ["displaced", "unknown", "closed"],
])(
  "a session is taken over again if its client has reconnected before the close (%#)",
  async (...outcomes) => {
    await endWith(outcomes);
    expect(outcomes).toEqual([]);
  },
);

it("rejects if the server stops serving between two takeovers", async () => {
  await expect(endWith(["displaced", "not serving"])).rejects.toThrow("cannot be ended");
});
