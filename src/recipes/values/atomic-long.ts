import { aFunction, checkNoSurplus, type OptionsOf, options } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { bigint, checkClientAndPath } from "../shared/argument-schemas.ts";
import { startDeadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { REPORTS } from "../shared/report.ts";
import { type Counted, INT64 } from "./counter.ts";
import { SharedValue } from "./shared-value.ts";

export const ATOMIC_LONG = options({
  /** The value to start from if the znode does not exist yet. Default: 0n. */
  initial: bigint.default(0n, "0n"),
  ...REPORTS.fields,
});
/** Options for {@link AtomicLong}. */
export interface AtomicLongOptions extends OptionsOf<typeof ATOMIC_LONG> {}

/**
 * A distributed signed 64-bit integer with atomic operations. Updates use the znode's version for optimistic locking.
 * An update that would overflow rejects with a MisuseError.
 *
 * Layout (Curator's DistributedAtomicLong): the persistent znode `<path>` stores the number as 8 big-endian bytes.
 */
export class AtomicLong {
  /** The path of the znode that stores the number. */
  readonly path: string;
  readonly #value: SharedValue<bigint>;

  constructor(client: Client, path: string, options: AtomicLongOptions = {}) {
    checkNoSurplus("AtomicLong", arguments, 3);
    checkClientAndPath("AtomicLong", client, path);
    const { initial } = ATOMIC_LONG.read(options, "AtomicLong");
    this.path = path;
    this.#value = new SharedValue(client, path, initial, INT64);
  }

  /** Resolves with the number as the connected server sees it. Creates the znode if it is missing. */
  async get(options: WaitOptions = {}): Promise<bigint> {
    checkNoSurplus("AtomicLong.get", arguments, 1);
    return (await this.#value.get(WAIT.validate(options, "AtomicLong.get"))).value;
  }

  /**
   * Sets the number unconditionally.
   * @throws MisuseError if the value does not fit into 64 bits
   * @throws ConnectionError with `outcome: "unknown"` if the write may or may not have been applied
   */
  async set(value: bigint, options: WaitOptions = {}): Promise<void> {
    checkNoSurplus("AtomicLong.set", arguments, 2);
    bigint.check(value, "AtomicLong.set", "value");
    await this.#value.set(value, WAIT.validate(options, "AtomicLong.set"));
  }

  /** Atomically adds `step` and resolves with the old and new values. Fails in the same cases as {@link update}. */
  async add(step: bigint, options: WaitOptions = {}): Promise<Counted<bigint>> {
    checkNoSurplus("AtomicLong.add", arguments, 2);
    bigint.check(step, "AtomicLong.add", "step");
    return this.#update((value) => value + step, WAIT.validate(options, "AtomicLong.add"));
  }

  /** Atomically adds 1 and resolves with the old and new values. */
  async increment(options: WaitOptions = {}): Promise<Counted<bigint>> {
    checkNoSurplus("AtomicLong.increment", arguments, 1);
    return this.#update((value) => value + 1n, WAIT.validate(options, "AtomicLong.increment"));
  }

  /** Atomically subtracts 1 and resolves with the old and new values. */
  async decrement(options: WaitOptions = {}): Promise<Counted<bigint>> {
    checkNoSurplus("AtomicLong.decrement", arguments, 1);
    return this.#update((value) => value - 1n, WAIT.validate(options, "AtomicLong.decrement"));
  }

  /** Sets the number to `value` if it currently equals `expected`. Resolves with whether it was set. */
  async compareAndSet(expected: bigint, value: bigint, options: WaitOptions = {}): Promise<boolean> {
    checkNoSurplus("AtomicLong.compareAndSet", arguments, 3);
    bigint.check(expected, "AtomicLong.compareAndSet", "expected");
    bigint.check(value, "AtomicLong.compareAndSet", "value");
    const deadline = startDeadline(`setting ${this.path}`, options, "AtomicLong.compareAndSet");
    const mismatch = Symbol("mismatch");
    try {
      await this.#value.update((found) => {
        if (found !== expected) throw mismatch;
        return value;
      }, deadline.options);
      return true;
    } catch (error) {
      if (error === mismatch) return false;
      throw error;
    }
  }

  /**
   * Replaces the number with `change(number)` and resolves with the old and new values. If another client writes first,
   * `change` is called again with the newer number.
   * @throws MisuseError if the result does not fit into 64 bits
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost and the version has changed since
   */
  async update(change: (value: bigint) => bigint, options: WaitOptions = {}): Promise<Counted<bigint>> {
    checkNoSurplus("AtomicLong.update", arguments, 2);
    aFunction.check(change, "AtomicLong.update", "change");
    const checked = (value: bigint): bigint => {
      const changed = change(value);
      bigint.check(changed, "AtomicLong.update", "what `change` returns");
      return changed;
    };
    return this.#update(checked, WAIT.validate(options, "AtomicLong.update"));
  }

  async #update(change: (value: bigint) => bigint, options: WaitOptions): Promise<Counted<bigint>> {
    const { before, after } = await this.#value.update(change, options);
    return { before: before.value, after: after.value };
  }
}
