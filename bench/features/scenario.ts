import type { Client } from "../../src/client/index.ts";
import type { Shape } from "./shapes.ts";

/** The built package. */
export type Library = typeof import("../../src/client/index.ts") &
  typeof import("../../src/recipes/index.ts");

/** What the harness tells a program. */
export interface Setting {
  /** The server behind the link, and the same server without it. */
  readonly far: string;
  readonly near: string;
  /** The client port of our server without the link, also if the other two are its AdminServer. */
  readonly client?: string | undefined;
  readonly size: number;
  readonly shape: Shape;
  readonly seed: number;
  /** The checkout whose `dist/` is measured. */
  readonly checkout: string;
  /** The folder with the peers' npm packages. */
  readonly packages?: string | undefined;
}

export interface ScenarioContext extends Setting {
  readonly library: Library;
  /** Opens a session through the link. */
  open(): Promise<Client>;
  /** Opens a session without it, for what other programs would do. */
  openNear(): Promise<Client>;
}

/** Prepares, and resolves with the work that is measured. The work fails unless it has had its whole effect. */
export type Scenario = (context: ScenarioContext) => Promise<() => Promise<unknown>>;

export const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

/** Runs `step` so many times, one after the other. */
export async function inSeries(count: number, step: (at: number) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < count; at++) await step(at);
}

/** `done` resolves at the `count`th call of `tick`. */
export function countdown(count: number): { tick(): void; done: Promise<void> } {
  let left = count;
  let resolve: () => void;
  const done = new Promise<void>((each) => (resolve = each));
  return { done, tick: () => void (--left === 0 && resolve()) };
}
