// The delays of docs/internals/flow-control.md, and the ways in which they can end.
import { expect } from "vitest";
import { LARGE_REPLY_BYTES } from "../../../src/core/memory/memory-budget.ts";
import type { LimitOptions } from "../../../src/core/pipeline/server-options.ts";
import { ADMISSION_MS_MAX, SETUP_READS } from "../../../src/transport/admission/read-round.ts";
import { override } from "../override.ts";
import { create, exists, getData, setData } from "../wire/requests.ts";
import { TIMEOUT_MS } from "./flow-client.ts";
import { FlowScene, type Route } from "./flow-scene.ts";
import { INBOX_BYTES, TICK_MS } from "./flow-server.ts";

export const SMALL_READ = exists("/");
export const LARGE_READ = getData("/lock");
export const WRITE = setData("/");
export const LARGE_WRITE = setData("/", "x".repeat(INBOX_BYTES / 2));
/** The time from the last sign of life to the expiry, including one check of the output. */
export const EXPIRY_MS = TIMEOUT_MS + TICK_MS + 250;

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
export async function congest({ link, client, clock }: FlowScene, reads = 400): Promise<void> {
  client.send(LARGE_READ, reads);
  link.bytesPerMs = 50;
  await clock.advance(100);
}

/** Removes the causes of all delays. The server's next few turns take `turnMs` each. */
export async function recover(scene: FlowScene, delay?: Delay, turnMs = 0): Promise<void> {
  scene.server.turnMs = turnMs;
  delay?.end?.(scene);
  scene.link.bytesPerMs = 100_000;
  override(scene.admission, { round: undefined });
  scene.clock.after(5 * turnMs, () => void (scene.server.turnMs = 0));
  scene.server.resumeDisk();
  scene.limit(undefined);
  await scene.clock.advance(500);
}

export const DELAYS: Readonly<Record<string, Delay>> = {
  Admission: {
    answersPings: true,
    async begin({ admission, clock, client }) {
      override(admission, { round: { atEnd: (resume) => clock.after(ADMISSION_MS_MAX, resume) } });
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
    applies: ({ connection }) => connection.inbox !== undefined,
    end: ({ server }) => server.endElection(),
  },
  Stop: {
    dropsWrites: true,
    answersPings: true,
    begin: ({ server, connection }) => server.gateway.setLeaving(connection.id, true),
    applies: ({ connection }) => connection.inbox !== undefined,
    end: ({ server, connection }) => server.gateway.setLeaving(connection.id, false),
  },
  Output: { begin: congest, applies: ({ connection }) => connection.flow.wait === "client" },
  Memory: {
    async begin({ server, client, clock }) {
      client.send(create("/large", { data: "x".repeat(LARGE_REPLY_BYTES) }));
      await clock.advance(20);
      server.memory.socketBytes = server.memory.limitBytes;
      server.output.check(true);
      client.send(getData("/large"));
    },
    applies: ({ server, connection }) => server.output.isDelaying(connection.id),
    end: ({ server }) => void (server.memory.socketBytes = 0),
  },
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
    applies: ({ connection }) => connection.inbox?.length === 2,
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
  "Full inbox": {
    async begin(scene) {
      await congest(scene);
      scene.client.send(LARGE_WRITE, 2);
      await scene.clock.advance(1400);
    },
    applies: (scene) => scene.connection.isReadingPaused && !isRead(scene),
  },
};

/** Returns a scene in which the creation of `/late` waits. */
export async function delayed(route: Route, delay: Delay): Promise<FlowScene> {
  const scene = new FlowScene(route, delay.limits);
  if (delay !== DELAYS.Handshake) await scene.lock();
  await delay.begin(scene);
  scene.client.send(create("/late"));
  await scene.clock.advance(20);
  expect([delay.applies(scene), scene.has("/late")]).toEqual([true, false]);
  return scene;
}

/** Expects that the session expires in time, and that its client receives nothing from then on. */
export async function expectExpiry(scene: FlowScene, withinMs: number): Promise<void> {
  for (const endMs = scene.nowMs + withinMs; scene.hasSession && scene.nowMs < endMs;)
    await scene.clock.advance(100);
  expect(scene.hasSession).toBe(false);
  const expiredMs = scene.nowMs;
  await recover(scene);
  expect(scene.client.heardMs).toBeLessThan(expiredMs);
  expect([scene.has("/lock"), scene.server.machine.connections.size]).toEqual([false, 0]);
}

export async function expectAllReplies(scene: FlowScene, delay?: Delay): Promise<void> {
  // These arrive while the delayed requests resume, and must not overtake them.
  for (const ms of [0, 3, 6, 9]) scene.clock.after(ms, () => scene.client.send(SMALL_READ));
  await recover(scene, delay, 4);
  const { isClosed, requests, replies, pings, pingReplies } = scene.client;
  expect([scene.hasSession, isClosed, pingReplies]).toEqual([true, false, pings]);
  expect(replies).toEqual(requests);
}
