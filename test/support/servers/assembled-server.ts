import { onTestFinished, vi } from "vitest";
import { loadedModules } from "../../../sim/virtual/loaded-modules.ts";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../sim/virtual/virtual-config.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { AssembledServer } from "../../../src/server/assembled-server.ts";
import { ServerRun } from "../../../src/server/server-run.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { newDisk } from "../data/storage.ts";

export const CALLER = { address: "127.0.0.1", localAddress: "127.0.0.1", port: 1 };
export const LOGIN = { scheme: "digest", credential: "ada:secret", remoteHost: "127.0.0.1" } as never;
export const configOf = (entries = {}) =>
  virtualConfig({
    dataDir: "/data",
    tickTime: "2000",
    clientPort: "0",
    "admin.enableServer": "false",
    ...entries,
  });

/** A whole server without sockets. `contextWith` replaces some of its parts for one service. */
export async function assembleServer(entries = {}, ports = {}) {
  const clock = new VirtualClock();
  const listen = vi.fn(async (_options: { host: string; tls?: { dropsEarly(): boolean } }) => ({
    host: "127.0.0.1",
    port: 0,
    async stop() {},
  }));
  const assembled = vi.fn<(server: AssembledServer) => void>();
  const log = { ...SILENT_LOG, warn: vi.fn() };
  const system = {
    disk: newDisk(),
    clock,
    timer: clock,
    rng: createPrng(1),
    log,
    listen,
    modules: loadedModules(),
    assembled,
    ...ports,
  };
  const server = await clock.runUntil(ServerRun.recover(configOf(entries), system as never));
  await clock.runUntil(server.listen());
  onTestFinished(() => clock.runUntil(server.close()));
  const parts = assembled.mock.calls[0]![0];
  const contextWith = (replaced = {}) => ({ ...parts, ...replaced }) as never;
  return { ...parts, parts, server, clock, listen, log, contextWith };
}
