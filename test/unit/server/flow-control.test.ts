// The rules of docs/internals/flow-control.md, from the client's socket to the tree.
import { describe, expect, it } from "vitest";
import type { LimitOptions } from "../../../src/core/pipeline/server-options.ts";
import {
  CHECKED_SILENCE,
  CLIENT_SILENCE_MAX,
  EARLY_OVERFLOW_MS,
  LEASE,
} from "../../../src/protocol/flow-control.ts";
import { ADMISSION_MS_MAX, SETUP_READS } from "../../../src/transport/admission/read-round.ts";
import { TIMEOUT_MS } from "../../support/flow/flow-client.ts";
import { FlowScene, ROUTES, type Route } from "../../support/flow/flow-scene.ts";
import { BACKLOG_BYTES, TICK_MS } from "../../support/flow/flow-server.ts";
import { readDocs } from "../../support/repository/generated-section.ts";
import { create, exists, getData, setData } from "../../support/wire/requests.ts";

const [SMALL_READ, LARGE_READ, WRITE] = [exists("/"), getData("/lock"), setData("/")];
const LARGE_WRITE = setData("/", "x".repeat(BACKLOG_BYTES / 2));
/** The time from the last sign of life to the expiry, including one check of the output. */
const EXPIRY_MS = TIMEOUT_MS + TICK_MS + 250;

interface Delay {
  readonly limits?: Partial<LimitOptions>;
  /** For how long it can last, if not for several session timeouts. */
  readonly lastsMs?: number;
  /** Whether a delayed write is dropped when the client closes. */
  readonly dropsWrites?: true;
  /** Whether pings get their replies during the delay. */
  readonly answersPings?: true;
  begin(scene: FlowScene): unknown;
  /** Shows that the connection waits for this reason. */
  applies(scene: FlowScene): boolean;
  end?(scene: FlowScene): void;
}

const isRead = ({ server, connection }: FlowScene): boolean => server.gateway.get(connection.id)!.isReading;

function stallWrites({ server, client }: FlowScene): void {
  server.isDiskStalled = true;
  client.send(WRITE, 3);
}

/** Requests 10 kB replies over a link that carries five of them a second. */
async function congest({ link, client, clock }: FlowScene, reads = 400): Promise<void> {
  client.send(LARGE_READ, reads);
  link.bytesPerMs = 50;
  await clock.advance(100);
}

/** Removes the causes of all delays. The server's next few turns take `turnMs` each. */
async function recover(scene: FlowScene, delay?: Delay, turnMs = 0): Promise<void> {
  scene.server.turnMs = turnMs;
  delay?.end?.(scene);
  scene.link.bytesPerMs = 100_000;
  scene.admission.round = undefined;
  scene.clock.after(5 * turnMs, () => void (scene.server.turnMs = 0));
  scene.server.resumeDisk();
  scene.limit(undefined);
  await scene.clock.advance(500);
}

const DELAYS: Readonly<Record<string, Delay>> = {
  Admission: {
    answersPings: true,
    async begin({ admission, clock, client }) {
      admission.round = { atEnd: (resume) => clock.after(ADMISSION_MS_MAX, resume) };
      for (let read = 0; read < SETUP_READS; read++, await clock.advance(5)) client.send(SMALL_READ);
    },
    applies: (scene) => !isRead(scene),
  },
  Turn: {
    answersPings: true,
    limits: { sliceMicros: 0 },
    begin({ server, client }) {
      server.turnMs = 40;
      client.send(SMALL_READ, 200);
    },
    applies: (scene) => !isRead(scene),
  },
  Handshake: {
    lastsMs: TIMEOUT_MS / 8,
    dropsWrites: true,
    begin(scene) {
      scene.server.isDiskStalled = true;
      return scene.dial();
    },
    applies: ({ connection }) => connection.phase === "connecting",
  },
  Election: {
    lastsMs: TIMEOUT_MS / 4,
    dropsWrites: true,
    begin: ({ server }) => server.beginElection(),
    applies: ({ connection }) => connection.backlog !== undefined,
    end: ({ server }) => server.endElection(),
  },
  Stop: {
    dropsWrites: true,
    answersPings: true,
    begin: ({ server, connection }) => server.gateway.setLeaving(connection.id, true),
    applies: ({ connection }) => connection.backlog !== undefined,
    end: ({ server, connection }) => server.gateway.setLeaving(connection.id, false),
  },
  Output: { begin: congest, applies: ({ connection }) => connection.isOutputBlocked },
  "Fair share": {
    limits: { sliceMicros: 1 },
    begin({ server, client }) {
      server.turnMs = 80;
      client.send(LARGE_READ, 60);
    },
    applies: ({ server }) => server.machine.stats.counters.fair_share_waits > 0,
  },
  Window: {
    limits: { outstandingMax: 1 },
    begin: stallWrites,
    applies: ({ connection }) => connection.backlog?.length === 2,
  },
  "Client limit": {
    dropsWrites: true,
    answersPings: true,
    begin(scene) {
      scene.limit(3);
      scene.client.send(SMALL_READ, 60);
    },
    applies: ({ connection }) => connection.isLimited,
  },
  Throttle: {
    limits: { throttleMax: 1, throttleDropsStale: false },
    begin: stallWrites,
    applies: ({ connection }) => connection.outstanding === 4 && connection.queue.length === 1,
  },
  "Session order": { begin: stallWrites, applies: ({ connection }) => connection.queue.length === 4 },
  "Full backlog": {
    async begin(scene) {
      await congest(scene);
      scene.client.send(LARGE_WRITE, 2);
      await scene.clock.advance(1400);
    },
    applies: (scene) => scene.connection.isReadingPaused && !isRead(scene),
  },
};

it("the table has every delay of the manual", () => {
  const steps = readDocs("internals/flow-control.md").match(/(?<=^\| \[?)(?!Step)\w[\w ]*\w/gm)!;
  expect(Object.keys(DELAYS)).toEqual([...steps, "Full backlog"]);
});

/** Returns a scene in which the creation of `/late` waits. */
async function delayed(route: Route, delay: Delay): Promise<FlowScene> {
  const scene = new FlowScene(route, delay.limits);
  if (delay !== DELAYS.Handshake) await scene.lock();
  await delay.begin(scene);
  scene.client.send(create("/late"));
  await scene.clock.advance(20);
  expect([delay.applies(scene), scene.has("/late")]).toEqual([true, false]);
  return scene;
}

/** Expects that the session expires in time, and that its client receives nothing from then on. */
async function expectExpiry(scene: FlowScene, withinMs: number): Promise<void> {
  for (const endMs = scene.nowMs + withinMs; scene.hasSession && scene.nowMs < endMs; )
    await scene.clock.advance(100);
  expect(scene.hasSession).toBe(false);
  const expiredMs = scene.nowMs;
  await recover(scene);
  expect(scene.client.heardMs).toBeLessThan(expiredMs);
  expect([scene.has("/lock"), scene.server.machine.connections.size]).toEqual([false, 0]);
}

async function expectAllReplies(scene: FlowScene, delay?: Delay): Promise<void> {
  // These arrive while the delayed requests resume, and must not overtake them.
  for (const ms of [0, 3, 6, 9]) scene.clock.after(ms, () => scene.client.send(SMALL_READ));
  await recover(scene, delay, 4);
  const { isClosed, requests, replies, pings, pingReplies } = scene.client;
  expect([scene.hasSession, isClosed, pingReplies]).toEqual([true, false, pings]);
  expect(replies).toEqual(requests);
}

describe.each(ROUTES)("%s", (route) => {
  describe.each(Object.keys(DELAYS))("%s", (name) => {
    const delay = DELAYS[name]!;
    const isFull = name === "Full backlog";

    it("a client that pings keeps its session, and gets each reply once and in order", async () => {
      const scene = await delayed(route, delay);
      const { client, connection } = scene;
      client.keepPinging();
      await scene.clock.advance(delay.lastsMs ?? 2 * TIMEOUT_MS + 400);
      if (!isFull && route !== "proxy")
        expect(connection.stats.packetsReceived).toBe(1 + client.requests.length + client.pings);
      if (delay.answersPings) expect(client.pingReplies).toBe(client.pings);
      await expectAllReplies(scene, delay);
    });

    it(`a close is seen, and the write before it ${delay.dropsWrites ? "is dropped" : "runs"}`, async () => {
      const scene = await delayed(route, delay);
      const socket = scene.server.gateway.get(scene.connection.id)!;
      scene.client.socket.end();
      await scene.clock.advance(3 * ADMISSION_MS_MAX);
      if (!isFull) expect(socket.isOpen).toBe(false);
      await recover(scene, delay);
      expect([scene.has("/late"), scene.server.machine.connections.size]).toEqual([!delay.dropsWrites, 0]);
    });

    it("a dead client loses its session on time", async () => {
      const scene = await delayed(route, delay);
      scene.client.ping();
      await scene.clock.advance(5);
      scene.killClient();
      // An election restarts the timeout.
      if (name === "Election") delay.end!(scene);
      await expectExpiry(scene, EXPIRY_MS);
    });
  });

  describe("a client that sends no pings while it waits for replies", () => {
    it.each([
      ["in the kernel", 39],
      ["in the backlog", 400],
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

    it.each(["Fair share", "Window", "Client limit", "Throttle", "Full backlog"])(
      "keeps its session: %s",
      async (name) => {
        const scene = await delayed(route, DELAYS[name]!);
        scene.client.pingWhileIdle();
        await scene.clock.advance(3 * TIMEOUT_MS);
        await expectAllReplies(scene);
      },
    );

    it.each(["Output", "Client limit", "Full backlog"])(
      "loses its session when it dies: %s",
      async (name) => {
        const scene = await delayed(route, DELAYS[name]!);
        await scene.clock.advance(TIMEOUT_MS);
        scene.killClient();
        // Its death shows with the next reply.
        await expectExpiry(scene, EXPIRY_MS + TIMEOUT_MS / 6);
      },
    );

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

    it("times out before it expires if it is cut off after a limited backlog has run on credit", async () => {
      const { client, clock, connection } = await delayed(route, DELAYS["Client limit"]!);
      while (connection.isLimited) await clock.advance(20);
      await clock.advance(20);
      expect(client.replies).toEqual(client.requests);
      expect(client.heardMs + TIMEOUT_MS * CLIENT_SILENCE_MAX).toBeLessThan(connection.aliveMs + TIMEOUT_MS);
    });

    it.each([0.3, 0.35, 0.4, 0.45, 0.6])(
      "times out before it expires if it is cut off after %f timeouts",
      async (share) => {
        const { client, clock, connection } = await delayed(route, DELAYS.Output!);
        await clock.advance(share * TIMEOUT_MS);
        expect(client.heardMs + TIMEOUT_MS * CLIENT_SILENCE_MAX).toBeLessThan(
          connection.aliveMs + TIMEOUT_MS,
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

  it.each([39, 400])("the end of the lease discards the rest of %i replies", async (reads) => {
    const scene = await new FlowScene(route).lock();
    await congest(scene, reads);
    scene.client.keepPinging();
    const confirmedMs = scene.nowMs;
    await scene.clock.advance(TIMEOUT_MS / 6);
    scene.server.hasQuorum = false;
    await scene.clock.advance(2 * TIMEOUT_MS);
    expect(scene.client.isClosed).toBe(true);
    expect(scene.client.heardMs - confirmedMs).toBeGreaterThan(TIMEOUT_MS * LEASE - 100);
    expect(scene.client.heardMs - confirmedMs).toBeLessThan(TIMEOUT_MS);
  });

  it("a client keeps its session when its own pings have filled its backlog", async () => {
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

  it("all that arrives during one round of admission is read at its end", async () => {
    const scene = await delayed(route, DELAYS.Admission!);
    for (let read = 0; read < 10; read++, await scene.clock.advance(5)) scene.client.send(SMALL_READ);
    await scene.clock.advance(ADMISSION_MS_MAX);
    expect(scene.client.replies).toEqual(scene.client.requests);
  });

  it.each([0, 200])(
    "a close that arrives with the end of the handshake drops its requests, behind %i more",
    async (count) => {
      const scene = await delayed(route, DELAYS.Handshake!);
      scene.client.send(WRITE, count);
      scene.client.socket.end();
      await scene.clock.advance(0.2);
      await recover(scene);
      expect(scene.has("/late")).toBe(false);
    },
  );

  it("requests and a close that arrive between the end of the handshake and its reply are dropped", async () => {
    const scene = new FlowScene(route);
    await DELAYS.Handshake!.begin(scene);
    scene.client.send(create("/late"));
    scene.client.socket.end();
    await recover(scene, undefined, 10);
    expect(scene.has("/late")).toBe(false);
  });

  it("requests behind a handshake are dropped if they have hidden a close for long", async () => {
    const scene = await delayed(route, DELAYS.Handshake!);
    scene.client.send(LARGE_WRITE, 8);
    scene.client.socket.end();
    await scene.clock.advance(EARLY_OVERFLOW_MS + 100);
    await recover(scene);
    expect([scene.has("/late"), scene.client.isClosed]).toEqual([false, true]);
  });
});

it.each([39, 400])(
  "the proxy discards the rest of %i replies before an unreachable server expires the session",
  async (reads) => {
    const scene = await new FlowScene("proxy").lock();
    await congest(scene, reads);
    scene.client.keepPinging();
    await scene.clock.advance(TIMEOUT_MS / 2);
    scene.network.cut("proxy", "server");
    scene.network.cut("server", "proxy");
    await expectExpiry(scene, EXPIRY_MS);
  },
);

describe("when a server's full backlog leaves the proxy's pings unacknowledged", () => {
  async function blocked(): Promise<FlowScene> {
    const scene = await new FlowScene("proxy").lock();
    await congest(scene, 6000);
    scene.client.keepPinging();
    await scene.clock.advance(3 * TIMEOUT_MS);
    expect([scene.connection.isReadingPaused, scene.client.isClosed]).toEqual([true, false]);
    return scene;
  }

  it("the proxy discards its replies before an unreachable server expires the session", async () => {
    const scene = await blocked();
    scene.network.cut("proxy", "server");
    scene.network.cut("server", "proxy");
    await expectExpiry(scene, EXPIRY_MS);
  });

  it("a dead client loses its session on time", async () => {
    const scene = await blocked();
    scene.killClient();
    await expectExpiry(scene, EXPIRY_MS + TIMEOUT_MS / 6);
  });
});

it("the proxy closes a connection when the unread replies exceed its memory limit, and keeps the session", async () => {
  const scene = await Object.assign(new FlowScene("proxy"), { proxyBacklogBytesMax: 60_000 }).lock();
  await congest(scene);
  await scene.clock.advance(TIMEOUT_MS / 3);
  expect([scene.client.isClosed, scene.hasSession]).toEqual([true, true]);
});

it("the proxy stops only when the server has read the requests of a client that has closed", async () => {
  const scene = await delayed("proxy", DELAYS.Turn!);
  scene.client.socket.end();
  await scene.clock.advance(5);
  await scene.clock.runUntil(scene.proxy.stop(TIMEOUT_MS));
  expect(scene.connection.stats.packetsReceived).toBe(1 + scene.client.requests.length);
});

it("the proxy reads less ahead of a slow client while its memory is short", async () => {
  const scene = await Object.assign(new FlowScene("proxy"), { proxyBacklogBytesMax: 800_000 }).lock();
  await congest(scene);
  await scene.clock.advance(TIMEOUT_MS);
  await expectAllReplies(scene);
});

it("the proxy reads no faster than its slow client", async () => {
  const scene = await new FlowScene("proxy").lock();
  await congest(scene, 1000);
  scene.client.keepPinging();
  await scene.clock.advance(5 * TIMEOUT_MS);
  // The server and the proxy hold about 100 replies each, besides those in their kernels.
  expect(scene.connection.stats.packetsSent - scene.client.replies.length).toBeLessThan(400);
  await expectAllReplies(scene);
});

it.each([1, TIMEOUT_MS / 6, TIMEOUT_MS / 3])(
  "a lease counts from the report to the leader, whose confirmation takes %i ms",
  async (confirmationMs) => {
    for (const pingMs of [TIMEOUT_MS / 30, TIMEOUT_MS / 3]) {
      const { client, clock, server } = await new FlowScene("plain").lock();
      server.confirmationMs = confirmationMs;
      for (let ms = 0; ms < 3 * TIMEOUT_MS && !client.isClosed; ms += pingMs) {
        server.hasQuorum = ms < TIMEOUT_MS;
        client.ping();
        await clock.advance(pingMs);
      }
      expect([server.hasQuorum, client.isClosed]).toEqual([false, true]);
      expect(client.heardMs - server.reportedMs).toBeLessThan(TIMEOUT_MS);
    }
  },
);

it.each([false, true])(
  "a session outlasts a close that waits in a stalled I/O thread (election: %s)",
  async (isElection) => {
    const scene = await new FlowScene("TLS on a thread").lock();
    const { client, clock, connection, server, thread } = scene;
    scene.channelMs = 3 * TIMEOUT_MS;
    const check = (): void => {
      expect(thread.check(scene.nowMs, 250)).toBe(true);
      clock.after(250, check);
    };
    check();
    if (isElection) server.beginElection();
    else server.gateway.closeConnection(connection.id);
    await clock.advance(TIMEOUT_MS / 2);
    if (isElection) server.endElection();
    await clock.advance(2 * TIMEOUT_MS);
    expect([connection.phase, client.isClosed, scene.hasSession]).toEqual(["closed", false, true]);
    scene.channelMs = 1;
    await expectExpiry(scene, TIMEOUT_MS + EXPIRY_MS);
  },
);

it.each([false, true])(
  "a stalled I/O thread fails before others expire its sessions (election: %s)",
  async (isElection) => {
    const scene = await new FlowScene("TLS on a thread").lock();
    const { clock, server, thread } = scene;
    await clock.advance(TIMEOUT_MS / 6);
    scene.channelMs = 3 * TIMEOUT_MS;
    server.hasQuorum = false;
    if (isElection) server.beginElection();
    while (thread.check(scene.nowMs, 100) && scene.nowMs < 2 * TIMEOUT_MS) await clock.advance(100);
    expect(scene.nowMs - scene.connection.heardMs).toBeGreaterThan(TIMEOUT_MS * LEASE);
    expect(scene.nowMs - scene.connection.heardMs).toBeLessThan(TIMEOUT_MS);
  },
);

it("a delayed client that sends no pings keeps its session on an embedder's port, which cannot check output", async () => {
  const scene = await delayed("plain", DELAYS.Window!);
  Object.assign(scene.server.gateway.get(scene.connection.id)!, { checkOutput: undefined });
  await scene.clock.advance(2 * TIMEOUT_MS);
  await expectAllReplies(scene);
});
