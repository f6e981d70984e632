import type { WaitOptions } from "../../../../src/recipes/index.ts";
import type { Actor } from "../actor.ts";

export const PATH = "/recipe";

export interface Call {
  readonly process: string;
  readonly name: string;
  /** Unique among the calls, for use as data. */
  readonly text: string;
  /** `unknown` and `rejected` are rejections with and without an unknown outcome. */
  state: "pending" | "resolved" | "rejected" | "unknown";
  value?: unknown;
}

/** One process's recipe. Its calls are made in any order, without waiting for each other. */
export interface Instance {
  /** A function that declares a parameter must keep the limits of `wait`. */
  readonly calls: Readonly<Record<string, (wait: WaitOptions, text: string) => unknown>>;
  /** Must settle every pending call. Without it, they are aborted. */
  close?(): Promise<unknown>;
  /** Gives up what the calls have returned. */
  release?(): Promise<unknown>;
  /** Runs when the faults are over, with this process's calls, unless it has been closed. */
  verify?(calls: readonly Call[], observer: Actor): unknown;
}

export interface Program {
  /** `shared` is the same set for both processes of a run. */
  create(actor: Actor, shared: Set<object>): Instance;
  /** Runs at the end, with the calls of both processes. */
  verify?(calls: readonly Call[], observer: Actor): unknown;
  /** The errors that the manual permits besides the usual ones, by name or code. */
  readonly rejections?: readonly string[];
}

export type Programs = Readonly<Record<string, Program>>;

/** The calls that have one of the names in `names`, and one of the states. */
export function callsOf(calls: readonly Call[], names: string, ...states: Call["state"][]): Call[] {
  return calls.filter(({ name, state }) => names.split(" ").includes(name) && states.includes(state));
}
