import type { Rng } from "../../src/base/ports.ts";
import type { Model } from "./operation-recorder.ts";
import type { CallResult, ZnodeCall } from "./znode-calls.ts";

/** What a client needs to choose its next operation. */
export interface PlanContext {
  readonly path: string;
  readonly rng: Rng;
  /** A value that nobody has written before. */
  readonly value: string;
  /** Identifies the session. */
  readonly owner: string;
  send(call: ZnodeCall): Promise<CallResult>;
  /** Reads a state that is no older than the start of the operation. */
  readLatest(type: "get" | "children", path: string): Promise<CallResult>;
}

/** An operation whose result is known from a read, or will be decided by one write. */
export type OperationPlan = { readonly name: string; readonly args: readonly string[] } & (
  | { readonly result: string }
  | { readonly write: ZnodeCall }
);

/** Performs the reads of a random operation. Returns undefined if one of them got no reply. */
type Planner = (turn: PlanContext) => Promise<OperationPlan | undefined>;

const SET_ELEMENTS = 5;
const SEQUENCE_DIGITS = 10;

const isAnswered = ({ code }: CallResult): boolean => code !== "unknown" && code !== "not-applied";

async function read(turn: PlanContext, type: "get" | "children"): Promise<OperationPlan | undefined> {
  const answer = await turn.readLatest(type, turn.path);
  if (!isAnswered(answer)) return undefined;
  return {
    name: "read",
    args: [],
    result: answer.data ?? answer.children?.toSorted().join(",") ?? answer.code,
  };
}

const register: Planner = async (turn) => {
  const { path, rng, value } = turn;
  const choice = rng.below(3);
  if (choice === 0) return read(turn, "get");
  if (choice === 1) return { name: "write", args: [value], write: { type: "set", path, data: value } };
  // Values are unique, so comparing the version is the same as comparing the value.
  const { data, version } = await turn.send({ type: "get", path });
  if (version === undefined) return undefined;
  return { name: "compareAndSet", args: [data!, value], write: { type: "set", path, data: value, version } };
};

const set: Planner = async (turn) => {
  const choice = turn.rng.below(3);
  if (choice === 0) return read(turn, "children");
  const element = String(turn.rng.below(SET_ELEMENTS));
  const [name, type] = choice === 1 ? (["add", "create"] as const) : (["remove", "delete"] as const);
  return { name, args: [element], write: { type, path: `${turn.path}/${element}` } };
};

const counter: Planner = async (turn) => {
  const { path, rng } = turn;
  if (rng.below(3) === 0) return read(turn, "get");
  const { data, version } = await turn.send({ type: "get", path });
  if (version === undefined) return undefined;
  const next = String(Number(data) + 1);
  return { name: "incrementTo", args: [next], write: { type: "set", path, data: next, version } };
};

const lock: Planner = async (turn) => {
  const path = `${turn.path}/holder`;
  const args = [turn.owner];
  if (turn.rng.below(2) === 0)
    return { name: "acquire", args, write: { type: "create", path, data: turn.owner, mode: "ephemeral" } };
  const holder = await turn.readLatest("get", path);
  if (!isAnswered(holder)) return undefined;
  if (holder.data === turn.owner) return { name: "release", args, write: { type: "delete", path } };
  return { name: "read", args: [], result: holder.data ?? "" };
};

const queue: Planner = async (turn) => {
  const { path, rng, value } = turn;
  // Few clients enqueue, because many dequeues lose a race, and a long queue is slow to check.
  if (rng.below(5) === 0) {
    const write = { type: "create", path: `${path}/${value}`, mode: "persistent-sequential" } as const;
    return { name: "enqueue", args: [value], write };
  }
  const answer = await turn.readLatest("children", path);
  if (!isAnswered(answer)) return undefined;
  if (answer.children === undefined) return { name: "read", args: [], result: answer.code };
  const sequence = (name: string): number => Number(name.slice(-SEQUENCE_DIGITS));
  const names = answer.children.toSorted((a, b) => sequence(a) - sequence(b));
  const items = names.map((name) => name.slice(0, -SEQUENCE_DIGITS));
  if (items.length === 0 || rng.below(4) === 0) return { name: "read", args: [], result: items.join(",") };
  return { name: "dequeue", args: [items[0]!], write: { type: "delete", path: `${path}/${names[0]}` } };
};

/**
 * How each object is built from znodes. reliability/linearizability/porcupine/models.go specifies how each must behave.
 */
export const PLANNERS: Readonly<Record<Model, Planner>> = { register, set, counter, lock, queue };
