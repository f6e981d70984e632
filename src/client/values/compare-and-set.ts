import { InvalidDataError } from "../../base/values/invalid-data-error.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { CallOptions, CreateOptions, VersionOptions } from "../call-options.ts";
import { asCall, attributeError } from "../call-site.ts";
import type { ClientPorts } from "../client-ports.ts";
import { AbortedError, ConnectionError, DeadlineError, KeeperError } from "../errors.ts";
import type { CreateResult, GetResult } from "../types.ts";

/** The longest random delay after a conflict. Without delays, the client nearest to the leader would always win. */
const PAUSE_MS_MAX = 100;

export interface CompareAndSetCalls {
  get(path: string, options: CallOptions): Promise<GetResult>;
  set(path: string, data: string, options: VersionOptions): Promise<Stat>;
  create(path: string, options: CreateOptions): Promise<CreateResult>;
}

export interface CompareAndSet<T> {
  /** The name of the application's call. */
  readonly method: string;
  readonly path: string;
  /** Computes the new value from the data, which is undefined if the znode is missing. */
  readonly next: (data: Uint8Array | null | undefined) => Promise<{ value: T; text: string }>;
  readonly mayCreate: boolean;
  readonly attemptsMax: number;
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly retry: CallOptions["retry"];
}

/**
 * Reads, changes and writes a znode until no other write comes in between. A write whose reply was lost is never
 * repeated, because the change could then be applied twice.
 */
export async function compareAndSet<T>(
  client: CompareAndSetCalls,
  { clock, timer, rng }: Pick<ClientPorts, "clock" | "timer" | "rng">,
  { method, path, next, mayCreate, attemptsMax, deadlineMs, signal, retry }: CompareAndSet<T>,
): Promise<{ value: T; stat: Stat }> {
  const endMs = clock.now().elapsedMs + deadlineMs;
  const limits = (): CallOptions => {
    if (signal?.aborted === true)
      throw new AbortedError("the call was aborted", "not-applied", signal.reason);
    const leftMs = endMs - clock.now().elapsedMs;
    if (leftMs <= 0) throw new DeadlineError("the deadline passed before a write succeeded", "not-applied");
    return { signal, deadlineMs: leftMs, retry };
  };
  for (let attempt = 1; ; attempt++) {
    const current = await asCall(method, path, read(client, path, mayCreate, limits));
    const { value, text } = await next(current?.data).catch((error: unknown) => {
      // Other errors come from the application's own function.
      if (error instanceof InvalidDataError && error.path === path) attributeError(error, method, path);
      throw error;
    });
    try {
      if (current === undefined)
        return { value, stat: (await client.create(path, { data: text, ...limits() })).stat };
      return { value, stat: await client.set(path, text, { version: current.stat.version, ...limits() }) };
    } catch (error) {
      const conflicts = current === undefined ? ["NODEEXISTS"] : ["BADVERSION", "NONODE"];
      if (!(error instanceof KeeperError && conflicts.includes(error.code)) || attempt >= attemptsMax) {
        attributeError(error, method, path);
        throw error;
      }
    }
    const pauseMs = rng.below(Math.min(2 ** (attempt - 1), PAUSE_MS_MAX));
    if (pauseMs > 0) await new Promise<void>((resolve) => timer.after(pauseMs, resolve));
  }
}

async function read(
  client: CompareAndSetCalls,
  path: string,
  mayBeMissing: boolean,
  limits: () => CallOptions,
): Promise<GetResult | undefined> {
  for (;;) {
    try {
      return await client.get(path, limits());
    } catch (error) {
      if (mayBeMissing && error instanceof KeeperError && error.code === "NONODE") return undefined;
      if (!(error instanceof ConnectionError && error.kind === "lost")) throw error;
    }
  }
}
