import { virtualConfig } from "../../../sim/virtual/virtual-config.ts";
import type { ServerOptions } from "../../../src/core/pipeline/server-options.ts";
import { serverOptionsOf } from "../../../src/server/server-options.ts";

export type DeepPartial<T> = {
  readonly [K in keyof T]?: T[K] extends readonly unknown[] ? T[K] : DeepPartial<T[K]>;
};

/** The default server options, with `changes` applied. Values measured in ticks scale with the tick. */
export function serverOptions(changes: DeepPartial<ServerOptions> = {}): ServerOptions {
  const { tickTimeMs } = changes;
  const tick: Record<string, string> = tickTimeMs === undefined ? {} : { tickTime: String(tickTimeMs) };
  return changed(serverOptionsOf(virtualConfig({ dataDir: "/data", ...tick })), changes);
}

/** A copy with `changes` merged in, at any depth. */
export function changed<T>(options: T, changes: DeepPartial<T>): T {
  return merge(options, changes) as T;
}

function merge(base: unknown, over: unknown): unknown {
  if (!isPlainObject(base) || !isPlainObject(over)) return over === undefined ? base : over;
  const out: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(over)) out[key] = merge(base[key], value);
  return out;
}

function isPlainObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
