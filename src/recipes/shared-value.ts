import { aFunction, bytes, isText, type Schema } from "../base/arguments/index.ts";
import { queueMicrotask } from "../base/real-time.ts";
import {
  type Client,
  type Data,
  type GetResult,
  MisuseError,
  type Stat,
  type Watch,
  ZooKeeperError,
} from "../client/index.ts";
import { version, znodeData } from "../protocol/argument-schemas.ts";
import { ignoreCode, isCode } from "../protocol/is-code.ts";
import type { ValueCodec } from "./codecs.ts";
import { checkClientAndPath, ownData } from "./internal/argument-schemas.ts";
import { Deadline, startDeadline, type WaitOptions } from "./internal/deadline.ts";
import { Denials } from "./internal/denials.ts";
import { ERRORS, type ErrorOptions, report } from "./internal/report.ts";
import { isInterrupted, isSessionRenewed, outcomeOf, retryAcrossSessions } from "./internal/retry.ts";
import { isSameWrite } from "./internal/same-write.ts";
import { aCodec, type Storable, VALUES, ValueFormat, type ValueOptions } from "./internal/value-format.ts";
import { readIfExists, readStat } from "./internal/znode-calls.ts";

/** A value together with its version. */
export interface Versioned<T> {
  /** The decoded value. */
  readonly value: T;
  /** The znode's version, which can be passed to {@link SharedValue.trySet}. */
  readonly version: number;
}

/** A codec may return text, such as that of `JSON.stringify`. Undefined is rejected, because it would erase the value. */
const encoded: Schema<Uint8Array> = bytes.tolerating((value) => value === null || isText(value));

/** Computes a new value from the current one. After a conflicting write it is called again with the newer value. */
export type Change<T, Input = NoInfer<T>> = (value: T) => T | Input;

/**
 * A value that several processes share through a znode. Updates use the znode's version for optimistic locking, so none
 * is lost.
 *
 * `initial` is the value while the znode is missing or empty. The last argument is a codec, or options with a
 * `schema` or a `codec`. Without it, values are bytes.
 *
 * Layout (Curator's SharedValue): the persistent znode `<path>` stores the value. It is created with the initial value.
 */
export class SharedValue<T = Uint8Array, Input = NoInfer<T>> implements AsyncDisposable {
  /** The path of the znode that stores the value. */
  readonly path: string;
  readonly #client: Client;
  readonly #codec: ValueCodec<T>;
  /** Set instead of the codec if the constructor was given options. */
  readonly #format: ValueFormat<T> | undefined;
  readonly #errors: ErrorOptions = {};
  readonly #initial: T;
  readonly #watches = new Set<Watch>();

  // This overload is first, because the compiler infers the type of an argument such as `jsonCodec()` only once.
  constructor(
    client: Client,
    path: string,
    initial: T,
    codec?: ValueCodec<T> | (ValueOptions<T, Input> & { readonly schema?: undefined }),
  );
  constructor(
    client: Client,
    path: string,
    initial: NoInfer<Input>,
    codec: ValueOptions<T, Input> & { readonly schema: object },
  );
  constructor(client: Client, path: string, initial: T, codec?: ValueCodec<T> | ValueOptions<T, Input>);
  constructor(
    client: Client,
    path: string,
    initial: T | Input,
    codec: ValueCodec<T> | ValueOptions<T, Input> = RAW as unknown as ValueCodec<T>,
  ) {
    checkClientAndPath("SharedValue", client, path);
    if (isOptions(codec)) {
      const provided = VALUES.validate(codec, "SharedValue");
      this.#format = new ValueFormat(provided);
      this.#errors = provided;
    } else aCodec.check(codec, "SharedValue", "codec");
    if ((codec as unknown) === RAW) znodeData.check(initial, "SharedValue", "initial");
    this.path = path;
    this.#client = client;
    this.#initial = (codec as unknown) === RAW ? (ownData(initial as Data) as T) : (initial as T);
    this.#codec = codec as ValueCodec<T>;
  }

  /** Resolves with the value and version as the connected server sees them. Creates the znode if it is missing. */
  async get(options: WaitOptions = {}): Promise<Versioned<T>> {
    return this.#read(startDeadline(`reading ${this.path}`, options, "SharedValue.get"));
  }

  /** Sets the value if the znode still has the version `expected`. Resolves with whether it was set. */
  async trySet(value: Storable<T, Input>, expected: number, options: WaitOptions = {}): Promise<boolean> {
    version.check(expected, "SharedValue.trySet", "version");
    const deadline = startDeadline(`setting ${this.path}`, options, "SharedValue.trySet");
    const data = this.#encoded(value);
    return (await this.#write(data instanceof Promise ? await data : data, expected, deadline)) !== undefined;
  }

  /** Sets the value unconditionally and resolves with it and its new version. */
  async set(value: Storable<T, Input>, options: WaitOptions = {}): Promise<Versioned<T>> {
    const deadline = startDeadline(`setting ${this.path}`, options, "SharedValue.set");
    const data = this.#encoded(value);
    if (data instanceof Promise) await data;
    const own = (this.#codec as unknown) === RAW ? (ownData(value as Data) as Input) : value;
    return (await this.#update(() => own, deadline)).after;
  }

  /**
   * Replaces the value with `change(value)` and resolves with the old and new values. If another client writes first,
   * `change` is called again with the newer value.
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost and the version has changed since
   */
  async update(
    change: Change<T, Input>,
    options: WaitOptions = {},
  ): Promise<{ readonly before: Versioned<T>; readonly after: Versioned<T> }> {
    aFunction.check(change, "SharedValue.update", "change");
    const deadline = startDeadline(`changing ${this.path}`, options, "SharedValue.update");
    return this.#update(change, deadline);
  }

  async #update(
    change: Change<T, Input>,
    deadline: Deadline,
  ): Promise<{ readonly before: Versioned<T>; readonly after: Versioned<T> }> {
    for (;;) {
      const before = await this.#read(deadline);
      const value = change(before.value);
      if (typeof (value as Partial<PromiseLike<T>> | null | undefined)?.then === "function")
        throw new MisuseError(
          `SharedValue ${this.path}: what \`change\` returns must be the value, not a Promise`,
        );
      const [data, output] = await Promise.all([this.#encoded(value), this.#outputOf(value)]);
      const stat = await this.#write(data, before.version, deadline);
      if (stat !== undefined) return { before, after: { value: output, version: stat.version } };
    }
  }

  /**
   * Calls `listener` with the current value and again after each change. Rapid changes may be reported as one. If the
   * codec cannot decode a later value, the error goes to `onError` and watching continues. Resolves with a function
   * that stops watching.
   */
  async watch(
    listener: (value: Versioned<T>) => void,
    options: ErrorOptions = {},
  ): Promise<() => Promise<void>> {
    aFunction.check(listener, "SharedValue.watch", "listener");
    const provided = {
      onError: ERRORS.validate(options, "SharedValue.watch").onError ?? this.#errors.onError,
    };
    let seen: Stat | undefined;
    const probe = async (): Promise<void> => {
      const { data, stat } = await this.#load(new Deadline(`watching ${this.path}`));
      if (isSameWrite(stat, seen) || watch.isClosed) return;
      seen = stat;
      const value = await this.#decoded(data, stat);
      queueMicrotask(() => listener(value));
    };
    const watch = await this.#client.watch(this.path, { mode: "persistent" });
    this.#watches.add(watch);
    const stop = (): Promise<void> => {
      this.#watches.delete(watch);
      return watch.close();
    };
    const first = probe();
    let work = first;
    let isRequested = false;
    watch.on((event) => {
      if (isRequested || event.type === "childrenChanged" || event.type === "deleted") return;
      isRequested = true;
      const again = (): Promise<void> => {
        isRequested = false;
        const what = `watching ${this.path}`;
        return new Denials(what, provided).retry(
          async () => (watch.isClosed ? undefined : probe()),
          new Deadline(what),
        );
      };
      work = work.then(again, again);
      work.catch((error) => report(`watching ${this.path}`, error, provided));
    });
    try {
      await first;
    } catch (error) {
      await stop();
      throw error;
    }
    return stop;
  }

  /** Stops all watches started with {@link watch}. */
  async close(): Promise<void> {
    await Promise.all([...this.#watches].map((watch) => watch.close()));
    this.#watches.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #read(deadline: Deadline): Promise<Versioned<T>> {
    const { data, stat } = await this.#load(deadline);
    return this.#decoded(data, stat);
  }

  async #decoded(data: Uint8Array | null, { version }: Stat): Promise<Versioned<T>> {
    // kazoo creates the path without data, so an empty znode stands for the initial value.
    if (data === null || data.length === 0)
      return { value: await this.#outputOf(this.#initial).catch(() => this.#initial), version };
    if (this.#format === undefined) return { value: this.#codec.decode(data), version };
    return { value: await this.#format.decode(this.path, data), version };
  }

  async #outputOf(value: unknown): Promise<T> {
    return this.#format === undefined ? (value as T) : this.#format.outputOf(this.path, value);
  }

  #encoded(value: unknown): Data | Promise<Data> {
    if (this.#format !== undefined) return this.#format.encode(this.path, value);
    const data: Data = this.#codec.encode(value as T);
    if ((this.#codec as unknown) === RAW) znodeData.check(data, `SharedValue ${this.path}`, "the value");
    else encoded.check(data, `SharedValue ${this.path}`, "what codec.encode returns");
    return data;
  }

  async #load(deadline: Deadline): Promise<GetResult> {
    for (;;) {
      const found = await readIfExists(this.#client, this.path, deadline);
      if (found !== undefined) return found;
      await this.#create(deadline);
    }
  }

  async #create(deadline: Deadline): Promise<void> {
    const data = await this.#encoded(this.#initial);
    const create = () => this.#client.createAll(this.path, { data, ...deadline.options });
    await retryAcrossSessions(this.#client, create).catch(ignoreCode("NODEEXISTS"));
  }

  /** Writes if the version matches. Resolves with undefined if the write certainly did not happen. */
  async #write(data: Data, version: number, deadline: Deadline): Promise<Stat | undefined> {
    try {
      return await this.#client.set(this.path, data, { version, ...deadline.options });
    } catch (error) {
      if (isCode(error, "BADVERSION", "NONODE")) return undefined;
      if (isSessionRenewed(this.#client, error) && outcomeOf(error) === "not-applied") return undefined;
      if (!isInterrupted(this.#client, error)) throw error;
      if ((await this.#versionNow(deadline)) === version) return undefined;
      // The version has changed, but we cannot tell whether our write or another client's changed it.
      throw error;
    }
  }

  /** Reads the version after a lost reply. If this read fails too, the outcome of the write remains unknown. */
  async #versionNow(deadline: Deadline): Promise<number | undefined> {
    try {
      await retryAcrossSessions(this.#client, () => this.#client.sync(this.path, deadline.options));
      return (await readStat(this.#client, this.path, deadline))?.version;
    } catch (error) {
      throw error instanceof ZooKeeperError ? error.withOutcome("unknown") : error;
    }
  }
}

function isOptions(value: unknown): value is ValueOptions<unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !("decode" in value) &&
    ("schema" in value || "codec" in value)
  );
}

const RAW: ValueCodec<Uint8Array> = { encode: (value) => value, decode: (data) => data };
