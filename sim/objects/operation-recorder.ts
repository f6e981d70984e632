/** The shared objects that clients build from znodes, and whose histories must be linearizable. */
export const MODELS = ["register", "set", "counter", "lock", "queue"] as const;
export type Model = (typeof MODELS)[number];

/** One operation on one object. `call` and `return` are positions in the order of all events of the history. */
export interface ObjectOperation {
  readonly model: Model;
  /** The path of the object. */
  readonly object: string;
  readonly client: number;
  readonly name: string;
  readonly args: readonly string[];
  readonly call: number;
  /** Absent if no reply arrived. The operation may then take effect at any later time, or never. */
  return?: number;
  result?: string;
}

/** The cost of a check grows exponentially with the unanswered operations on one object, so objects are replaced. */
const EVENTS_PER_GENERATION = 2_000;

/** Records what all clients did to the objects. It counts events and needs no clock. */
export class OperationRecorder {
  readonly operations = new Set<ObjectOperation>();
  #events = 0;

  /** Returns the position of an event that happens now. */
  now(): number {
    return ++this.#events;
  }

  /** The generation number of the five objects that are currently in use. */
  get generation(): number {
    return Math.floor(this.#events / EVENTS_PER_GENERATION);
  }
}
