import type { PlantedBug } from "../run/ensemble-run.ts";
import { Hash } from "./fingerprint.ts";
import { type Action, type Bounds, Model, STATE_SIZE, type State } from "./model.ts";

/** The table of visited states takes 13 bytes for each slot. */
const SLOTS = 2 ** 25;
const STATES_MAX = 0.8 * SLOTS;

/** The bounds of `--all-orders`, unless they are changed. */
export const DEFAULT_BOUNDS: Bounds = {
  crashes: 1,
  resets: 0,
  timeouts: 0,
  writes: 0,
  switches: 1,
  epochs: 3,
  rounds: 2,
};

export interface SearchResult {
  readonly states: number;
  readonly depth: number;
  /** Whether every state within the bounds was visited. */
  readonly isComplete: boolean;
  /** `trace` has the names of the fewest actions that lead to it. */
  readonly violation?: { readonly message: string; readonly trace: string };
}

/** The visited states as hashes, each with the action that first led to it. */
class Visited {
  count = 0;
  readonly #hashes = new Int32Array(2 * SLOTS);
  readonly #parents = new Int32Array(SLOTS);
  readonly #actions = new Uint8Array(SLOTS);

  /** Returns whether the state is new. */
  add(state: State, parent: number, action: number): boolean {
    const hash = new Hash();
    for (let at = 0; at < STATE_SIZE; at++) hash.mix(state[at]!);
    const hashes = this.#hashes;
    let slot = hash.a & (SLOTS - 1);
    for (; hashes[2 * slot + 1] !== 0; slot = (slot + 1) & (SLOTS - 1))
      if (hashes[2 * slot] === hash.a && hashes[2 * slot + 1] === (hash.b | 1)) return false;
    hashes[2 * slot] = hash.a;
    hashes[2 * slot + 1] = hash.b | 1;
    this.#parents[this.count] = parent;
    this.#actions[this.count++] = action;
    return true;
  }

  actionsTo(index: number): number[] {
    return index === 0 ? [] : [...this.actionsTo(this.#parents[index]!), this.#actions[index]!];
  }
}

function withPatch<T>(
  bug: PlantedBug | undefined,
  bounds: Bounds,
  work: (model: Model, initial: State) => T,
): T {
  const model = new Model(bug);
  const initial = model.initial(bounds);
  const unpatch = bug?.patch?.();
  try {
    return work(model, initial);
  } finally {
    unpatch?.();
  }
}

/** Searches breadth-first, so the first violation has a shortest trace. */
export function search(bounds: Bounds, bug?: PlantedBug, statesMax = STATES_MAX): SearchResult {
  return withPatch(bug, bounds, (model, initial) => {
    const { actions } = model;
    const votes = actions.filter(({ isVote }) => isVote);
    const visited = new Visited();
    const next = new Int32Array(STATE_SIZE);
    visited.add(initial, 0, 0);
    let [level, index, depth] = [initial, 0, 0];
    for (; level.length > 0; depth++) {
      let [found, used] = [new Int32Array(1024 * STATE_SIZE), 0];
      for (let at = 0; at < level.length; at += STATE_SIZE, index++) {
        if (visited.count > Math.min(statesMax, STATES_MAX))
          return { states: visited.count, depth, isComplete: false };
        const state = level.subarray(at, at + STATE_SIZE);
        // Votes arrive before anything else happens, in any order. A frozen member gets them late.
        const hasVote = votes.some((action) => action.isEnabled(state));
        for (let which = 0; which < actions.length; which++) {
          const action = actions[which]!;
          if ((hasVote && !action.isVote) || !action.isEnabled(state)) continue;
          next.set(state);
          const message = violationOf(action, next);
          if (message !== undefined) {
            const trace = [...visited.actionsTo(index), which].map((each) => actions[each]!.name).join(",");
            return { states: visited.count, depth, isComplete: false, violation: { message, trace } };
          }
          const { acceptedEpoch, round } = model.memberIn(next, action.sid);
          if (acceptedEpoch > bounds.epochs || round > bounds.rounds || !visited.add(next, index, which))
            continue;
          if (used === found.length) {
            const grown = new Int32Array(2 * used);
            grown.set(found);
            found = grown;
          }
          found.set(next, used);
          used += STATE_SIZE;
        }
      }
      level = found.subarray(0, used);
    }
    return { states: visited.count, depth, isComplete: true };
  });
}

function violationOf(action: Action, state: State): string | undefined {
  try {
    action.perform(state);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/**
 * Performs the actions of a trace, and returns the violation that they cause, if any.
 *
 * @throws Error if an action is unknown or not possible, as after a change of the protocol
 */
export function replay(trace: string, bug?: PlantedBug, write?: (line: string) => void): string | undefined {
  const names = trace.split(",");
  const budget = names.length;
  const bounds = {
    ...DEFAULT_BOUNDS,
    crashes: budget,
    resets: budget,
    timeouts: budget,
    writes: budget,
    switches: budget,
  };
  return withPatch(bug, bounds, (model, state) => {
    for (const [at, name] of names.entries()) {
      const action = model.actions.find((each) => each.name === name);
      if (!action?.isEnabled(state))
        throw new Error(`action ${at + 1} of the trace, ${name}, is not possible`);
      const text = `${name} ${action.detail?.(state) ?? ""}`;
      const message = violationOf(action, state);
      write?.(`${text.padEnd(26)} ${model.memberIn(state, action.sid).label}`);
      if (message !== undefined) return message;
    }
    return undefined;
  });
}
