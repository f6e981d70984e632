import { Buffer } from "node:buffer";
import { aFunction, anything, options } from "../base/arguments/index.ts";
import { Emitter } from "../base/emitter.ts";
import { type Client, InvalidDataError } from "../client/index.ts";
import { checkClientAndPath } from "./internal/argument-schemas.ts";
import { Deadline, WAIT, type WaitOptions } from "./internal/deadline.ts";
import { type ErrorOptions, report } from "./internal/report.ts";
import { VALUES, ValueFormat, type ValueOptions } from "./internal/value-format.ts";
import { NodeCache } from "./node-cache.ts";

export const LIVE_CONFIG = options({
  /** The value while the znode is missing or empty, or until it first has a valid value. It is not stored. */
  default: anything,
  ...VALUES.fields,
  ...WAIT.fields,
});

/** Options for {@link liveConfig}. `signal` and `deadlineMs` limit the wait for the first value. */
export interface LiveConfigOptions<T> extends ValueOptions<T>, WaitOptions {
  /** The value while the znode is missing or empty, or until it first has a valid value. It is not stored. */
  readonly default?: T | undefined;
}

/**
 * Follows a znode's value, which is JSON unless there is a `codec`. Resolves once the first value is known.
 * @throws InvalidDataError if there is no `default` and the znode is missing, empty or invalid
 * @example
 * ```ts
 * const config = await liveConfig(zk, "/config/shop", { default: { pool: 10 } });
 * config.on((value) => console.log(`the pool has ${value.pool} connections now`));
 * ```
 */
export async function liveConfig<T = unknown>(
  client: Client,
  path: string,
  options: LiveConfigOptions<T> = {},
): Promise<LiveConfig<T>> {
  checkClientAndPath("liveConfig", client, path);
  const provided = LIVE_CONFIG.validate(options, "liveConfig");
  const config = new LiveConfig<T>(
    client,
    path,
    new ValueFormat(provided),
    provided.default as T | undefined,
    provided,
  );
  try {
    await config.load(new Deadline(`reading the configuration ${path}`, provided));
    return config;
  } catch (error) {
    await config.close();
    throw error;
  }
}

/** A configuration value that follows a znode. It is always valid, and stays readable without a connection. */
export class LiveConfig<T> implements AsyncDisposable {
  /** The path of the znode. */
  readonly path: string;
  readonly #cache: NodeCache;
  readonly #format: ValueFormat<T>;
  readonly #default: T | undefined;
  readonly #options: ErrorOptions;
  readonly #changes = new Emitter<readonly [value: T, previous: T]>();
  /** The value and the data that it came from, which is empty for the default. */
  #current: { readonly value: T; readonly data: Uint8Array } | undefined;
  #error: InvalidDataError | undefined;
  /** Values are decoded one after the other, because a schema may be asynchronous. */
  #work: Promise<void> = Promise.resolve();

  /** @internal */
  constructor(
    client: Client,
    path: string,
    format: ValueFormat<T>,
    fallback: T | undefined,
    options: ErrorOptions,
  ) {
    this.path = path;
    this.#cache = new NodeCache(client, path);
    this.#format = format;
    this.#default = fallback;
    this.#options = options;
    if (fallback !== undefined) this.#current = { value: fallback, data: NO_DATA };
  }

  /** @internal */
  async load(deadline: Deadline): Promise<void> {
    await this.#cache.start(deadline.options);
    const follow = (data: Uint8Array | null | undefined): Promise<void> =>
      (this.#work = this.#work.then(() => this.#apply(data ?? NO_DATA)));
    this.#cache.on((event) => {
      if (event.type === "failed")
        report(`the configuration ${this.path} may be outdated`, event.error, this.#options);
      else if (event.type !== "repaired") void follow("node" in event ? event.node.data : undefined);
    });
    await deadline.until(follow(this.#cache.current?.data));
    if (this.#current === undefined) throw this.#error;
  }

  /** The latest valid value, or the default. */
  get value(): T {
    return this.#current!.value;
  }

  /** Why the znode's current data is not in use, or undefined if it is. */
  get error(): InvalidDataError | undefined {
    return this.#error;
  }

  /** Calls `listener` with the new and the previous value after each change. Returns a function that removes it. */
  on(listener: (value: T, previous: T) => void): () => void {
    aFunction.check(listener, "on", "listener");
    return this.#changes.on((change) => listener(...change));
  }

  /** Resolves once every watch event received so far has been applied. */
  async settled(): Promise<void> {
    await this.#cache.settled();
    await this.#work;
  }

  /** Stops following the znode. The value stays readable. */
  close(): Promise<void> {
    return this.#cache.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #apply(data: Uint8Array): Promise<void> {
    const before = this.#current;
    try {
      if (before === undefined || Buffer.compare(before.data, data) !== 0) {
        const value = data.length === 0 ? this.#fallback() : await this.#format.decode(this.path, data);
        this.#current = { value, data };
        if (before !== undefined) this.#changes.emit([value, before.value]);
      }
      this.#error = undefined;
    } catch (error) {
      this.#error = error as InvalidDataError;
      if (before !== undefined) report("the configuration keeps its last valid value", error, this.#options);
    }
  }

  #fallback(): T {
    if (this.#default !== undefined) return this.#default;
    throw new InvalidDataError(`${this.path} is missing or empty, and there is no default`, this.path);
  }
}

const NO_DATA = new Uint8Array(0);
