import { expect, onTestFinished, test } from "vitest";
import { inSession } from "../../../src/monitor/remote-member.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

test("a short session has ended by the time that its failure is reported", async () => {
  onTestFinished(stopInProcessServers);
  const address = `127.0.0.1:${(await startInProcessServer()).port}`;
  const failing = inSession(address, {}, 120_000, async (client) => {
    await client.create("/mark", { mode: "ephemeral" });
    throw new Error("given up");
  });
  await expect(failing).rejects.toThrow("given up");
  expect(await inSession(address, {}, 120_000, (client) => client.exists("/mark"))).toBeNull();
});
