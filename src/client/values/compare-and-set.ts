import { InvalidDataError } from "../../base/values/invalid-data-error.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Stat } from "../../protocol/records/data.ts";
import { setIfUnchanged } from "../bulk/scan-calls.ts";
import type { CallContext } from "../call-context.ts";
import type { CallOptions } from "../call-options.ts";
import { asCall, attributeError } from "../call-site.ts";
import { withChroot } from "../client-paths.ts";
import { AbortedError, DeadlineError, isWorthRereading } from "../errors.ts";
import type { GetResult } from "../types.ts";
import type { Turn } from "./update-turns.ts";

/** The longest random delay after a conflict. Without delays, the client nearest to the leader would always win. */
const PAUSE_MS_MAX = 100;

export interface CompareAndSet<T> extends CallOptions {
  /** The name of the application's call. */
  readonly method: string;
  readonly path: string;
  /** Computes the new value from the data, which is undefined if the znode is missing. */
  readonly next: (data: Uint8Array | null | undefined) => Promise<{ value: T; text: string }>;
  readonly mayCreate: boolean;
  readonly parents: boolean | undefined;
  readonly attemptsMax: number;
}

/**
 * Reads, changes and writes a znode until no other write comes in between. A write whose reply was lost is never
 * repeated, because the change could then be applied twice.
 */
export async function compareAndSet<T>(
  context: CallContext,
  update: CompareAndSet<T>,
): Promise<{ value: T; stat: Stat }> {
  const turn = context.updates.of(withChroot(context.client.chroot, update.path));
  try {
    return await repeatUntilWritten(context, turn, update);
  } finally {
    turn.end();
  }
}

async function repeatUntilWritten<T>(
  context: CallContext,
  turn: Turn,
  { method, path, next, mayCreate, parents, attemptsMax, deadlineMs, signal, retry }: CompareAndSet<T>,
): Promise<{ value: T; stat: Stat }> {
  const { client, ports, settings } = context;
  const { clock, timer, rng } = ports;
  const endMs = clock.now().elapsedMs + (deadlineMs ?? settings.requestDeadlineMs);
  const limits = (): CallOptions => {
    if (signal?.aborted === true)
      throw new AbortedError("the call was aborted", "not-applied", signal.reason);
    const leftMs = endMs - clock.now().elapsedMs;
    if (leftMs <= 0) throw new DeadlineError("the deadline passed before a write succeeded", "not-applied");
    return { signal, deadlineMs: leftMs, retry };
  };
  for (let attempt = 1; ; attempt++) {
    // Without a known conflict the read is sent at once, so that it keeps its place among the application's calls.
    if (attempt > 1 || turn.isContended) await turn.take(endMs - clock.now().elapsedMs, signal);
    const current = await asCall(method, path, read(context, path, mayCreate, limits));
    const { value, text } = await turn
      .update(() => next(current?.data))
      .catch((error: unknown) => {
        // Other errors come from the application's own function.
        if (error instanceof InvalidDataError && error.path === path) attributeError(error, method, path);
        throw error;
      });
    try {
      if (current === undefined)
        return { value, stat: (await client.create(path, { data: text, parents, ...limits() })).stat };
      return { value, stat: await setIfUnchanged(context, path, text, current.stat, limits()) };
    } catch (error) {
      const conflicts = current === undefined ? ["NODEEXISTS"] : ["BADVERSION", "NONODE"];
      if (!isCode(error, ...conflicts) || attempt >= attemptsMax) {
        attributeError(error, method, path);
        throw error;
      }
    }
    const pauseMs = rng.below(Math.min(2 ** (attempt - 1), PAUSE_MS_MAX));
    if (pauseMs > 0) await new Promise<void>((resolve) => timer.after(pauseMs, resolve));
  }
}

async function read(
  { client, offer }: CallContext,
  path: string,
  mayBeMissing: boolean,
  limits: () => CallOptions,
): Promise<GetResult | undefined> {
  for (;;) {
    try {
      offer.prefetch(limits());
      return await client.get(path, limits());
    } catch (error) {
      if (mayBeMissing && isCode(error, "NONODE")) return undefined;
      if (!isWorthRereading(error)) throw error;
    }
  }
}
