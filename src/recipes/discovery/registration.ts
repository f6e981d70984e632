import { checkNoSurplus } from "../../base/arguments/index.ts";
import { startDeadline, type WaitOptions } from "../shared/deadline.ts";
import type { InstanceNode } from "./instance-node.ts";
import { CHANGES, type ServiceChanges, type ServiceInstance } from "./service-instance.ts";

/** Returns the JSON of an instance. */
export type InstanceWriter<T> = (instance: ServiceInstance<T>) => string | Promise<string>;

const FIXED = ["name", "id", "serviceType"] as const;

/** One instance that this process has registered. */
export class Registration<T = unknown> implements AsyncDisposable {
  #instance: ServiceInstance<T>;
  readonly #write: InstanceWriter<T>;
  readonly #znode: InstanceNode;
  readonly #unregister: () => Promise<void>;
  readonly #pending = new Set<ServiceChanges<T>>();

  /** @internal */
  constructor(
    instance: ServiceInstance<T>,
    znode: InstanceNode,
    write: InstanceWriter<T>,
    unregister: () => Promise<void>,
  ) {
    this.#write = write;
    this.#instance = instance;
    this.#znode = znode;
    this.#unregister = unregister;
  }

  /** The current description of the instance. */
  get instance(): ServiceInstance<T> {
    return this.#pending.size === 0 ? this.#instance : Object.assign({}, this.#instance, ...this.#pending);
  }

  /** Updates fields of the instance. Its name, id and type cannot be changed. */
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
      await node.setData(await deadline.until(Promise.resolve(this.#write(after))), deadline.options);
      this.#instance = after;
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
