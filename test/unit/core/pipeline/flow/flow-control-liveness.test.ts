// What keeps the session of a delayed client alive.
import { describe, expect, it } from "vitest";
import { CHECKED_SILENCE, CLIENT_SILENCE_MAX } from "../../../../../src/protocol/flow-control.ts";
import { TIMEOUT_MS } from "../../../../support/flow/flow-client.ts";
import {
  congest,
  DELAYS,
  delayed,
  EXPIRY_MS,
  expectAllReplies,
  expectExpiry,
  LARGE_WRITE,
  SMALL_READ,
} from "../../../../support/flow/flow-delays.ts";
import { FlowScene, ROUTES } from "../../../../support/flow/flow-scene.ts";

describe.each(ROUTES)("%s", (route) => {
  describe("a client that sends no pings while it waits for replies", () => {
    it.each([
      ["in the kernel", 39],
      ["in the inbox", 400],
    ])("keeps its session while it takes those that wait %s", async (_, reads) => {
      const scene = await new FlowScene(route).lock();
      await congest(scene, reads);
      await scene.clock.advance(2 * TIMEOUT_MS);
      await expectAllReplies(scene);
    });

    it("keeps its session while the kernel's buffer grows", async () => {
      const scene = await new FlowScene(route).lock();
      scene.limit(20);
      scene.link.sendBufferBytes = 4_000_000;
      await congest(scene, 200);
      await scene.clock.advance(2 * TIMEOUT_MS);
      await expectAllReplies(scene);
    });

    it("keeps its session when large replies follow a long wait", async () => {
      const scene = await delayed(route, DELAYS.Window!);
      await congest(scene, 20);
      await scene.clock.advance(2 * TIMEOUT_MS);
      scene.server.resumeDisk();
      await scene.clock.advance(TIMEOUT_MS);
      await expectAllReplies(scene);
    });

    it.each(["Fair share", "Window", "Client limit", "Throttle", "Full inbox"])(
      "keeps its session: %s",
      async (name) => {
        const scene = await delayed(route, DELAYS[name]!);
        scene.client.pingWhileIdle();
        await scene.clock.advance(3 * TIMEOUT_MS);
        await expectAllReplies(scene);
      },
    );

    it.each(["Output", "Client limit", "Full inbox"])("loses its session when it dies: %s", async (name) => {
      const scene = await delayed(route, DELAYS[name]!);
      await scene.clock.advance(TIMEOUT_MS);
      scene.killClient();
      // Its death shows with the next reply.
      await expectExpiry(scene, EXPIRY_MS + TIMEOUT_MS / 6);
    });

    it("loses its session when it dies, although small replies are still written behind a full buffer", async () => {
      const scene = await new FlowScene(route).lock();
      scene.link.sendBufferBytes = 8000;
      scene.limit(100);
      scene.client.send(SMALL_READ, 1000);
      await scene.clock.advance(TIMEOUT_MS / 2);
      scene.killClient();
      await expectExpiry(scene, EXPIRY_MS + TIMEOUT_MS / 3);
    });

    it.each(["Output", "Client limit"])(
      "loses its session when it dies after its last request: %s",
      async (name) => {
        const scene = await delayed(route, DELAYS[name]!);
        scene.killClient();
        await expectExpiry(scene, EXPIRY_MS + TIMEOUT_MS / 6);
      },
    );

    it("loses its lock after about two timeouts when it freezes under a client limit", async () => {
      const scene = await delayed(route, DELAYS["Client limit"]!);
      scene.client.socket.process.pause();
      await expectExpiry(scene, TIMEOUT_MS + EXPIRY_MS);
    });

    it("times out before it expires if it is cut off after a limit has yielded to its silence", async () => {
      const { client, clock, connection } = await delayed(route, DELAYS["Client limit"]!);
      while (connection.isLimited) await clock.advance(20);
      await clock.advance(20);
      expect(client.replies).toEqual(client.requests);
      expect(client.heardMs + TIMEOUT_MS * CLIENT_SILENCE_MAX).toBeLessThan(
        connection.activity.aliveMs + TIMEOUT_MS,
      );
    });

    it.each([0.3, 0.35, 0.4, 0.45, 0.6])(
      "times out before it expires if it is cut off after %f timeouts",
      async (share) => {
        const { client, clock, connection } = await delayed(route, DELAYS.Output!);
        await clock.advance(share * TIMEOUT_MS);
        expect(client.heardMs + TIMEOUT_MS * CLIENT_SILENCE_MAX).toBeLessThan(
          connection.activity.aliveMs + TIMEOUT_MS,
        );
      },
    );

    it("loses its session when it freezes, once its receive buffer is full", async () => {
      const scene = await delayed(route, DELAYS.Output!);
      await scene.clock.advance(TIMEOUT_MS);
      scene.client.socket.process.pause();
      await expectExpiry(scene, EXPIRY_MS + scene.link.receiveBufferBytes / scene.link.bytesPerMs);
    });
  });

  it.each([39, 400])(
    "a client that stops pinging is reset before it expires, although it takes %i replies",
    async (reads) => {
      const scene = await new FlowScene(route).lock();
      await congest(scene, reads);
      scene.client.ping();
      await expectExpiry(scene, EXPIRY_MS + (route === "proxy" ? TIMEOUT_MS * CHECKED_SILENCE : 0));
      expect(scene.client.isClosed).toBe(true);
    },
  );

  it("a client keeps its session when its own pings have filled its inbox", async () => {
    const scene = await new FlowScene(route).lock();
    await congest(scene);
    scene.client.send(LARGE_WRITE);
    while (!scene.connection.isReadingPaused) {
      for (let count = 0; count < 20; count++) scene.client.ping();
      await scene.clock.advance(100);
    }
    scene.client.keepPinging();
    await scene.clock.advance(2 * TIMEOUT_MS);
    await expectAllReplies(scene);
  });
});
