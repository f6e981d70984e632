import { expect, it } from "vitest";
import { FlowScene } from "../../support/flow/flow-scene.ts";
import { setData } from "../../support/wire/requests.ts";

it("the proxy stops reading when all pending requests exceed its memory limit, and gets that memory back", async () => {
  const scene = await Object.assign(new FlowScene("proxy"), { proxyBacklogBytesMax: 700_000 }).lock();
  const { client, clock, server } = scene;
  const wasPaused = [];
  for (const count of [200, 30]) {
    server.isDiskStalled = true;
    client.send(setData("/", "x".repeat(10_000)), count);
    await clock.advance(200);
    wasPaused.push(client.socket.unacknowledgedBytes > 0);
    server.resumeDisk();
    await clock.advance(500);
    expect(client.replies).toEqual(client.requests);
  }
  expect(wasPaused).toEqual([true, false]);
});
