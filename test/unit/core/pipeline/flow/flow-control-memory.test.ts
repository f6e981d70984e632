// Large reads wait while the replies of other clients fill the memory.
import { describe, expect, it } from "vitest";
import { TIMEOUT_MS } from "../../../../support/flow/flow-client.ts";
import {
  EXPIRY_MS,
  expectAllReplies,
  expectExpiry,
  LARGE_READ,
} from "../../../../support/flow/flow-delays.ts";
import { FlowScene, ROUTES } from "../../../../support/flow/flow-scene.ts";
import { create, getData, multiRead } from "../../../../support/wire/requests.ts";

describe.each(ROUTES)("%s", (route) => {
  async function short(): Promise<FlowScene> {
    const scene = await new FlowScene(route).lock();
    scene.client.send(create("/large", { data: "x".repeat(20_000) }));
    await scene.clock.advance(20);
    scene.server.memory.socketBytes = scene.server.memory.limitBytes;
    scene.server.output.check(true);
    return scene;
  }

  async function waiting(): Promise<FlowScene> {
    const scene = await short();
    scene.client.send(getData("/large"));
    scene.client.send(create("/late"));
    await scene.clock.advance(100);
    expect([scene.client.replies, scene.has("/late")]).toEqual([[1, 2], false]);
    return scene;
  }

  function relieve(scene: FlowScene): Promise<void> {
    scene.server.memory.socketBytes = 0;
    return expectAllReplies(scene);
  }

  it("smaller reads and writes go on", async () => {
    const { client, clock } = await short();
    client.send(LARGE_READ);
    client.send(create("/small"));
    await clock.advance(20);
    expect(client.replies).toEqual(client.requests);
  });

  it("a multi-read waits only if its results are large", async () => {
    const { client, clock } = await short();
    client.send(multiRead(getData("/"), getData("/missing")));
    client.send(multiRead(getData("/"), getData("/large")));
    await clock.advance(20);
    expect(client.replies).toEqual(client.requests.slice(0, -1));
  });

  it("a client that pings hears the server, and gets all replies in order", async () => {
    const scene = await waiting();
    scene.clock.after(TIMEOUT_MS / 3, () => scene.client.keepPinging());
    for (let count = 0; count < 12; count++) {
      await scene.clock.advance(TIMEOUT_MS / 4);
      expect(scene.nowMs - scene.client.heardMs).toBeLessThan((TIMEOUT_MS * 2) / 3);
    }
    await relieve(scene);
  });

  it("one that does not ping keeps its session until it would give up", async () => {
    const scene = await waiting();
    await scene.clock.advance(TIMEOUT_MS * 0.6);
    await relieve(scene);
  });

  it("the wait outlasts an election", async () => {
    const scene = await waiting();
    scene.server.beginElection();
    await scene.clock.advance(100);
    scene.server.endElection();
    await relieve(scene);
  });

  it("the writes of a client that has closed its socket still run", async () => {
    const scene = await waiting();
    scene.client.socket.close();
    await scene.clock.advance(1500);
    expect([scene.has("/late"), scene.server.output.isDelaying(scene.connection.id)]).toEqual([true, false]);
  });

  /** The kernel holds 200 kB of replies for the client, whose next read waits for memory. */
  async function behind(bytesPerMs: number): Promise<FlowScene> {
    const scene = await short();
    scene.link.bytesPerMs = bytesPerMs;
    scene.client.send(LARGE_READ, 20);
    scene.client.send(getData("/large"));
    await scene.clock.advance(100);
    expect(scene.server.output.isDelaying(scene.connection.id)).toBe(true);
    return scene;
  }

  it("a slow client that does not ping keeps its session while it takes earlier replies", async () => {
    const scene = await behind(20);
    for (const endMs = scene.nowMs + 3 * TIMEOUT_MS; scene.nowMs < endMs && !scene.client.isClosed;) {
      await scene.clock.advance(50);
      expect(scene.hasSession).toBe(true);
    }
    expect(scene.client.replies.length).toBeLessThan(22);
    // A proxy hides the progress from the server, so its client has to reconnect.
    if (route === "proxy") expect(scene.client.isClosed).toBe(true);
    else await relieve(scene);
  });

  it("a client that pings but takes no replies is closed, unless a proxy has taken them", async () => {
    const scene = await behind(20);
    scene.client.socket.pause();
    scene.client.keepPinging();
    const isOpen = (): boolean => scene.server.gateway.get(scene.connection.id)?.isOpen === true;
    await scene.clock.advance(3000);
    expect(isOpen()).toBe(true);
    await scene.clock.advance(3000);
    expect([isOpen(), scene.hasSession]).toEqual([route === "proxy", true]);
  });

  it("a frozen client loses its lock", async () => {
    const scene = await waiting();
    scene.client.socket.pause();
    await expectExpiry(scene, EXPIRY_MS + (TIMEOUT_MS * 2) / 3);
  });
});
