import { checkNoSurplus } from "../../base/arguments/index.ts";
import { CHANGE_DATA } from "../membership/persistent-node.ts";
import { startDeadline, type WaitOptions } from "../shared/deadline.ts";
import type { InstanceNode } from "./instance-node.ts";
import { CHANGES, type ServiceChanges, type ServiceInstance } from "./service-instance.ts";
import { withUpdate } from "./stored-instance.ts";

/** Returns the JSON of an instance. An update passes the instance that it replaces as `last`. */
export type InstanceWriter<T> = (
  instance: ServiceInstance<T>,
  last?: ServiceInstance<T>,
) => string | Promise<string>;

const FIXED = ["name", "id", "serviceType"] as const;

/** One instance that this process has registered. */
export class Registration<T = unknown> implements AsyncDisposable {
  #instance: ServiceInstance<T>;
  /** The JSON of `#instance`. The znode may differ from it by the edits of an operator. */
  #json: string;
  readonly #write: InstanceWriter<T>;
  readonly #znode: InstanceNode;
  readonly #unregister: () => Promise<void>;
  readonly #pending = new Set<ServiceChanges<T>>();

  /** @internal */
  constructor(
    instance: ServiceInstance<T>,
    json: string,
    znode: InstanceNode,
    write: InstanceWriter<T>,
    unregister: () => Promise<void>,
  ) {
    this.#write = write;
    this.#instance = instance;
    this.#json = json;
    this.#znode = znode;
    this.#unregister = unregister;
  }

  /** The description of the instance, as this process has registered and updated it. */
  get instance(): ServiceInstance<T> {
    return this.#pending.size === 0 ? this.#instance : Object.assign({}, this.#instance, ...this.#pending);
  }

  /**
   * Updates fields of the instance. The others keep their stored values, such as an operator's `enabled: false`. Its
   * name, id and type cannot be changed.
   * @throws InvalidDataError if the payload comes from a lookup, and the schema would transform it again
   */
  async update(changes: ServiceChanges<T>, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("Registration.update", arguments, 2);
    const before = this.#instance;
    // The changes may be a copy of the whole instance.
    const isCopy = FIXED.every(
      (field) => (changes as Partial<ServiceInstance> | null)?.[field] === before[field],
    );
    const own = isCopy ? { ...changes, name: undefined, id: undefined, serviceType: undefined } : changes;
    const defined = Object.entries(CHANGES.validate(own, "Registration.update")).filter(
      ([, value]) => value !== undefined,
    );
    const { node } = this.#znode;
    const deadline = startDeadline(`updating ${node.path}`, options, "Registration.update");
    const fields = Object.fromEntries(defined);
    const write = async (): Promise<void> => {
      const after = { ...this.#instance, ...fields };
      const json = await deadline.until(Promise.resolve(this.#write(after, this.#instance)));
      // A copy has every field, so only its differences are meant.
      const update = { before: this.#json, after: json, named: isCopy ? [] : Object.keys(fields) };
      await node[CHANGE_DATA]((stored) => withUpdate(stored, update), deadline);
      this.#instance = after;
      this.#json = json;
    };
    this.#pending.add(fields);
    try {
      await this.#znode.update(write, deadline);
    } finally {
      this.#pending.delete(fields);
    }
  }

  /**
   * Removes the instance from the registry. A PERMANENT instance stays registered. Without a connection it resolves
   * after two seconds, or a session timeout for a STATIC instance, and the removal continues in the background.
   */
  unregister(): Promise<void> {
    return this.#unregister();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.unregister();
  }
}
