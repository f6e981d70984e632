import type { WaitOptions } from "../../../../src/recipes/index.ts";
import type { Actor } from "../actor.ts";

/** The path of the recipe. The fault `deletedParent` deletes `ROOT`. */
export const ROOT = "/app";
export const PATH = `${ROOT}/recipe`;

/** One process's recipe, ready for the call. */
export interface Prepared<T = unknown> {
  call(wait: WaitOptions): Promise<T>;
  /** Gives up what a successful call has returned. After a rejection, nothing may be left without it. */
  end?(result: T): unknown;
  /** Closes the recipe, as a fault or at the end. */
  close?(): Promise<unknown>;
  /** Set if the recipe holds something before the call, so that `close` is needed even if the call rejects. */
  readonly isRunning?: boolean;
  /** Throws if the result is wrong. It runs once the faults are over, before `end`. */
  verify?(result: T, observer: Actor): unknown;
}

/**
 * A public call, named `Class.method` or `Class.method: variant`. By default a rival and a twin run the same case from the
 * moment of the fault, the twin with the same `id`.
 */
export interface CallCase {
  /** Prepares the tree. If it blocks the call, it returns the function that unblocks it. */
  readonly setUp?: (observer: Actor) => Promise<unknown>;
  readonly prepare: (actor: Actor) => Prepared | Promise<Prepared>;
  /** Replaces what the rival does. What it creates stays until the end of the run. */
  readonly rival?: (rival: Actor) => Promise<unknown>;
  /** How many times the call's lasting effect is in the tree. */
  readonly effects?: (observer: Actor) => Promise<number>;
  /** Whether the effect is undone after any rejection, even one with an unknown outcome. */
  readonly undoesEffect?: boolean;
  /** Whether several calls can have a single effect. */
  readonly sharesEffect?: boolean;
  /** Whether the call takes no deadline, and so waits through an outage. */
  readonly isUnlimited?: boolean;
  /** Whether the call gives something up, and so waits for at most a session timeout. */
  readonly isRelease?: boolean;
  /** Whether a twin must be reported. */
  readonly hasIdentity?: boolean;
  /** Whether the call reads the znode again after a lost request, and is meant to write to whichever it finds. */
  readonly writesToAnyZnode?: boolean;
  /** Whether the call can be left waiting if the tree is deleted, or if another process takes its place. */
  readonly mayStarve?: boolean;
  /** The errors that the manual permits after an expiry, a deletion or another process's call, by name or code. */
  readonly rejections?: readonly string[];
}

export type CallCases = Readonly<Record<string, CallCase>>;

/** Infers the type of the result for `end` and `verify`. */
export const prepared = <T>(recipe: Prepared<T>): Prepared => recipe;
