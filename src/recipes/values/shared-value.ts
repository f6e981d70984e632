import { aFunction, bytes, checkNoSurplus, type Schema, string } from "../../base/arguments/index.ts";
import { queueMicrotask } from "../../base/real-time.ts";
import type { Updated } from "../../base/values/value-update.ts";
import { type Client, type Data, type GetResult, MisuseError, type Stat } from "../../client/index.ts";
import { version, znodeData } from "../../protocol/argument-schemas.ts";
import { PREFETCH_OFFER, SET_IF_UNCHANGED } from "../../protocol/children-scan.ts";
import { isCode } from "../../protocol/is-code.ts";
import { checkClientAndPath, ownData } from "../shared/argument-schemas.ts";
import { isJsonCodec, type ValueCodec } from "../shared/codecs.ts";
import { retryConflicts } from "../shared/conflicts.ts";
import { Deadline, startDeadline, type WaitOptions, withRollback } from "../shared/deadline.ts";
import { followPath } from "../shared/followed-path.ts";
import { Lifecycle, type Work } from "../shared/lifecycle.ts";
import { REPORTS, type ReportOptions } from "../shared/report.ts";
import { isInterrupted, outcomeOf, retryAcrossSessions } from "../shared/retry.ts";
import { isSameWrite } from "../shared/same-write.ts";
import {
  aCodec,
  type Storable,
  type Uninferred,
  VALUES,
  ValueFormat,
  type ValueOptions,
} from "../shared/value-format.ts";
import { Wakeup } from "../shared/wakeup.ts";
import { keepOutcomeOf, latestStat, sendWrite } from "../shared/writes.ts";
import { readIfExists, readStat } from "../shared/znode-calls.ts";

/** A value together with its version. */
export interface Versioned<T> {
  /** The decoded value. */
  readonly value: T;
  /** The znode's version, which can be passed to {@link SharedValue.trySet}. */
  readonly version: number;
}

/** A codec may return text, such as that of `JSON.stringify`. Undefined is rejected, because it would erase the value. */
const encoded: Schema<Data> = bytes.or(string);

/** Computes a new value from the current one. After a conflicting write it is called again with the newer value. */
export type Change<T, Input = Uninferred<T>> = (value: T) => T | Input;

/**
 * A value that several processes share through a znode. Updates use the znode's version for optimistic locking, so none
 * is lost.
 *
 * `initial` is the value while the znode is missing or has no value. The last argument is a codec, or options with a
 * `schema` or a `codec`. Without it, values are bytes.
 *
 * Layout (Curator's SharedValue): the persistent znode `<path>` stores the value. It is created with the initial value.
 */
export class SharedValue<T = Uint8Array, Input = Uninferred<T>> implements AsyncDisposable {
  /** The path of the znode that stores the value. */
  readonly path: string;
  readonly #client: Client;
  readonly #codec: ValueCodec<T>;
  /** Set instead of the codec if the constructor was given options or a JSON codec. */
  readonly #format: ValueFormat<T> | undefined;
  readonly #errors: ReportOptions = {};
  readonly #initial: T;
  readonly #watches = new Set<Lifecycle>();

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
    checkNoSurplus("SharedValue", arguments, 4);
    checkClientAndPath("SharedValue", client, path);
    if (isOptions(codec)) {
      const provided = VALUES.validate(codec, "SharedValue");
      this.#errors = provided;
      // Handlers alone do not change how the value is stored.
      if ("schema" in codec || "codec" in codec) this.#format = new ValueFormat(provided);
      else codec = RAW as unknown as ValueCodec<T>;
    } else {
      aCodec.check(codec, "SharedValue", "codec");
      if (isJsonCodec(codec as ValueCodec<T>)) this.#format = new ValueFormat({ codec });
    }
    if ((codec as unknown) === RAW) znodeData.check(initial, "SharedValue", "initial");
    this.path = path;
    this.#client = client;
    this.#initial = (codec as unknown) === RAW ? (ownData(initial as Data) as T) : (initial as T);
    this.#codec = codec as ValueCodec<T>;
  }

  /** Resolves with the value and version as the connected server sees them. Creates the znode if it is missing. */
  async get(options: WaitOptions = {}): Promise<Versioned<T>> {
    checkNoSurplus("SharedValue.get", arguments, 1);
    return this.#read(startDeadline(`reading ${this.path}`, options, "SharedValue.get"));
  }

  /** Sets the value if the znode still has the version `expected`. Resolves with whether it was set. */
  async trySet(value: Storable<T, Input>, expected: number, options: WaitOptions = {}): Promise<boolean> {
    checkNoSurplus("SharedValue.trySet", arguments, 3);
    version.check(expected, "SharedValue.trySet", "version");
    const deadline = startDeadline(`setting ${this.path}`, options, "SharedValue.trySet");
    const data = this.#encoded(value);
    const bytes = data instanceof Promise ? await deadline.until(data) : ownData(data);
    const seenZxid = this.#client.lastZxid;
    const result = await this.#write(bytes, expected, deadline);
    if (result !== "interrupted") return result !== "conflict";
    // A znode that was created during the outage can have the same version, but the caller has not seen it.
    const stat = await readStat(this.#client, this.path, deadline);
    if (stat === null || stat.czxid > seenZxid) return false;
    // One repetition only, because the request itself may break the connection, as one above `jute.maxbuffer` does.
    return typeof (await this.#write(bytes, expected, deadline)) !== "string";
  }

  /** Sets the value unconditionally and resolves with it and its new version. */
  async set(value: Storable<T, Input>, options: WaitOptions = {}): Promise<Versioned<T>> {
    checkNoSurplus("SharedValue.set", arguments, 2);
    const deadline = startDeadline(`setting ${this.path}`, options, "SharedValue.set");
    const data = this.#encoded(value);
    if (data instanceof Promise) await deadline.until(data);
    const own = (this.#codec as unknown) === RAW ? (ownData(value as Data) as Input) : value;
    return (await this.#update(() => this.#replacement(own), deadline)).after;
  }

  /**
   * Replaces the value with `change(value)` and resolves with the old and new values. If another client writes first,
   * `change` is called again with the newer value. The parts that `change` leaves unchanged keep their stored form.
   * @throws ConnectionError with `outcome: "unknown"` if the reply was lost and the version has changed since
   */
  async update(
    change: Change<T, Input>,
    options: WaitOptions = {},
  ): Promise<{ readonly before: Versioned<T>; readonly after: Versioned<T> }> {
    checkNoSurplus("SharedValue.update", arguments, 2);
    aFunction.check(change, "SharedValue.update", "change");
    const deadline = startDeadline(`changing ${this.path}`, options, "SharedValue.update");
    const checked = (current: T): unknown => {
      const value = change(current);
      if (typeof (value as Partial<PromiseLike<T>> | null | undefined)?.then === "function")
        throw new MisuseError(
          `SharedValue ${this.path}: what \`change\` returns must be the value, not a Promise`,
        );
      return value;
    };
    return this.#update((current, data) => this.#changed(current, data, checked), deadline);
  }

  async #changed(
    current: T,
    data: Uint8Array | null,
    change: (current: T) => unknown,
  ): Promise<Updated<T, Data>> {
    const format = this.#format;
    if (!format?.isLossy) return this.#replacement(change(current));
    if (data?.length) return format.update(this.path, data, current, change);
    // An empty znode stands for the initial value, unless it is the encoding of a value such as "".
    const isInitial = data === null || (await this.#emptyValue(data).catch(() => {})) === undefined;
    const initial = isInitial ? await this.#replacement(this.#initial).catch(() => {}) : undefined;
    if (initial === undefined) return this.#replacement(change(current));
    return format.update(this.path, initial.data as Uint8Array, current, change);
  }

  async #replacement(replacement: unknown): Promise<Updated<T, Data>> {
    const [data, value] = await Promise.all([this.#encoded(replacement), this.#outputOf(replacement)]);
    return { data, value };
  }

  async #update(
    next: (current: T, data: Uint8Array | null) => Promise<Updated<T, Data>>,
    deadline: Deadline,
  ): Promise<{ readonly before: Versioned<T>; readonly after: Versioned<T> }> {
    return retryConflicts(this.#client, this.path, deadline, async (onRead) => {
      this.#client[PREFETCH_OFFER]();
      const found = await this.#load(deadline);
      const before = await deadline.until(this.#decoded(found.data, found.stat));
      onRead(before.version);
      const { data, value: output } = await deadline.until(next(before.value, found.data));
      const stat = await this.#write(data, found.stat, deadline);
      return typeof stat === "string"
        ? undefined
        : { before, after: { value: output, version: stat.version } };
    });
  }

  /**
   * Calls `listener` with the current value and again after each change. Rapid changes may be reported as one. If the
   * codec cannot decode a later value, the error goes to `onError` and watching continues. Resolves with a function
   * that stops watching.
   */
  async watch(
    listener: (value: Versioned<T>) => void,
    options: ReportOptions = {},
  ): Promise<() => Promise<void>> {
    checkNoSurplus("SharedValue.watch", arguments, 2);
    aFunction.check(listener, "SharedValue.watch", "listener");
    const onError = REPORTS.validate(options, "SharedValue.watch").onError ?? this.#errors.onError;
    const what = `watching ${this.path}`;
    const lifecycle = new Lifecycle(this.#client, what, { onError });
    let isLoaded = false;
    const deliver = (value: Versioned<T>): void => {
      if (lifecycle.hasEnded) return;
      queueMicrotask(() => listener(value));
      isLoaded = true;
      lifecycle.notify();
    };
    this.#watches.add(lifecycle);
    const work: Work = (deadline) =>
      this.#follow(lifecycle, deliver, deadline).finally(() => this.#watches.delete(lifecycle));
    await lifecycle.openUnlessClosed(work, () => isLoaded, new Deadline(what));
    return () => lifecycle.close();
  }

  async #follow(
    lifecycle: Lifecycle,
    deliver: (value: Versioned<T>) => void,
    deadline: Deadline,
  ): Promise<void> {
    const changed = new Wakeup();
    const listener = ({ type }: { readonly type: string }): void => {
      if (type !== "deleted") changed.notify();
    };
    await followPath(this.#client, lifecycle, { path: this.path, isRecursive: false, listener }, deadline);
    let seen: Stat | undefined;
    const refresh = async (): Promise<void> => {
      const { data, stat } = await this.#load(deadline);
      if (isSameWrite(stat, seen)) return;
      seen = stat;
      deliver(await deadline.until(this.#decoded(data, stat)));
    };
    await refresh();
    for (;;) {
      await changed.wait(deadline);
      await lifecycle
        .retry(() => lifecycle.retryOversized(refresh, deadline), deadline)
        .catch((error) => {
          deadline.check();
          lifecycle.report(error);
        });
    }
  }

  /** Stops all watches started with {@link watch}. */
  async close(): Promise<void> {
    await Promise.all([...this.#watches].map((watch) => watch.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #read(deadline: Deadline): Promise<Versioned<T>> {
    const { data, stat } = await this.#load(deadline);
    return deadline.until(this.#decoded(data, stat));
  }

  async #decoded(data: Uint8Array | null, { version }: Stat): Promise<Versioned<T>> {
    if (data?.length) return { value: await this.#decode(data), version };
    // kazoo creates the path without data, so an empty znode stands for the initial value. The exception is a value
    // that was written and has an empty encoding, such as "".
    const written = version === 0 || data === null ? undefined : await this.#emptyValue(data).catch(() => {});
    if (written !== undefined) return { value: written, version };
    return { value: await this.#outputOf(this.#initial).catch(() => this.#initial), version };
  }

  async #emptyValue(empty: Uint8Array): Promise<T | undefined> {
    const value = await this.#decode(empty);
    return (await this.#encoded(value))?.length === 0 ? value : undefined;
  }

  #decode(data: Uint8Array): T | Promise<T> {
    return this.#format === undefined ? this.#codec.decode(data) : this.#format.decode(this.path, data);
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
    const data = await deadline.until(Promise.resolve(this.#encoded(this.#initial)));
    const create = () => this.#client.createAll(this.path, { data, ...deadline.options });
    await deadline.until(retryAcrossSessions(this.#client, create, deadline)).catch((error) => {
      if (!isCode(error, "NODEEXISTS")) throw withRollback(this.#client, error);
    });
  }

  /** Writes if the znode is as expected. Resolves with the reason if the write certainly did not happen. */
  async #write(
    data: Data,
    expected: Stat | number,
    deadline: Deadline,
  ): Promise<Stat | "conflict" | "interrupted"> {
    const version = typeof expected === "number" ? expected : expected.version;
    try {
      return await sendWrite(this.#client, deadline, (call) =>
        typeof expected === "number"
          ? this.#client.set(this.path, data, { version, ...call })
          : this.#client[SET_IF_UNCHANGED](this.path, data, expected, call),
      );
    } catch (error) {
      if (isCode(error, "BADVERSION", "NONODE")) return "conflict";
      if (!isInterrupted(this.#client, error)) throw error;
      if (outcomeOf(error) === "not-applied") return "interrupted";
      const read = () => latestStat(this.#client, this.path, deadline);
      const stat = await retryAcrossSessions(this.#client, read, deadline).catch(keepOutcomeOf(error));
      const isSameZnode = typeof expected === "number" || stat?.czxid === expected.czxid;
      if (isSameZnode && stat?.version === version) return "interrupted";
      // The znode has changed, but we cannot tell whether our write or another client's changed it.
      throw error;
    }
  }
}

function isOptions(value: unknown): value is ValueOptions<unknown> {
  return (
    typeof value === "object" &&
    value !== null &&
    !("decode" in value) &&
    Object.keys(VALUES.fields).some((name) => name in value)
  );
}

const RAW: ValueCodec<Uint8Array> = { encode: (value) => value, decode: (data) => data };
