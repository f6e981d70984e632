import type { Zxid } from "../../client/index.ts";
import { type Data, znodeData } from "../../protocol/argument-schemas.ts";
import { type ErrorSink, report } from "../shared/report.ts";
import { ValueFormat } from "../shared/value-format.ts";

/** What a queue of `T` accepts. A queue of bytes also accepts strings. */
export type Item<T> = [T] extends [Uint8Array] ? T | Uint8Array | string : T;

/** How many invalid items a queue remembers, so that it reports each only once. */
const REPORTED_MAX = 10_000;

/** Reports each item that a consumer skips once. */
export class InvalidItems {
  readonly #what: string;
  readonly #options: ErrorSink;
  readonly #reported = new Set<string>();

  constructor(what: string, options: ErrorSink) {
    this.#what = what;
    this.#options = options;
  }

  report(key: string, error: unknown): void {
    if (this.#reported.has(key)) return;
    if (this.#reported.size >= REPORTED_MAX) this.#reported.clear();
    this.#reported.add(key);
    report(this.#what, error, this.#options);
  }
}

/** Converts a queue's items, which are bytes unless its options give a codec or a schema. */
export class ItemValues<T> {
  readonly #path: string;
  readonly #format: ValueFormat<T> | undefined;
  readonly #invalid: InvalidItems;

  constructor(path: string, options: ConstructorParameters<typeof ValueFormat>[0] & ErrorSink) {
    this.#path = path;
    this.#format = ValueFormat.ifGiven(options);
    this.#invalid = new InvalidItems("an invalid item stays in its queue", options);
  }

  get isTyped(): boolean {
    return this.#format !== undefined;
  }

  /** Returns a promise only if the schema is asynchronous, so that other puts are sent at once and keep their order. */
  encode(call: string, item: unknown): Data | Promise<Data> {
    if (this.#format !== undefined) return this.#format.encode(this.#path, item as T);
    znodeData.check(item, call, "data");
    return item;
  }

  /** Resolves with the values of a znode's items. If one is invalid, it reports that and resolves with undefined. */
  async read(path: string, mzxid: Zxid, items: () => readonly Uint8Array[]): Promise<T[] | undefined> {
    try {
      if (this.#format === undefined) return items() as T[];
      const values: T[] = [];
      for (const data of items()) values.push(await this.#format.decode(path, data));
      return values;
    } catch (error) {
      this.#invalid.report(`${mzxid} ${path}`, error);
      return undefined;
    }
  }
}
