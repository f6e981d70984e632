import type { Client } from "../../../src/client/index.ts";
import type * as AllRecipes from "../../../src/recipes/index.ts";

export type Recipes = typeof AllRecipes;

/** What a feature gets from the instance of the application that runs it. */
export interface Context {
  readonly recipes: Recipes;
  readonly zk: Client;
  /** The instance's name. */
  readonly id: string;
  /** What is added here ends with the instance, in reverse order. */
  readonly resources: AsyncDisposableStack;
}

/** One round of a feature's work. Rounds are numbered from 0 in each instance. */
export type Work = (round: number) => Promise<unknown>;

/** A part of the application. It may use only the documented API, and must check that its work has an effect. */
export interface Feature {
  readonly name: string;
  /**
   * The recipes that it uses, and any method that a release may lack, as in `WorkerQueue.cancel`. If one of two
   * versions lacks one of them, they are compared without this feature.
   */
  readonly uses: readonly (keyof Recipes | `${keyof Recipes}.${string}`)[];
  start(context: Context): Promise<Work>;
}

export const SMALL_BYTES = 100;
export const LARGE_BYTES = 20_000;

/** A value that differs between rounds, and is large in every tenth. */
export function valueFor(round: number): string {
  return String(round).padEnd(round % 10 === 0 ? LARGE_BYTES : SMALL_BYTES, "x");
}

/** Waits on the global timer, which is virtual in a measurement. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Waits for a condition on local state, so the waiting costs no requests. */
export async function until(condition: () => unknown): Promise<void> {
  while (!condition()) await pause(50);
}
