import { misuse } from "../base/arguments/index.ts";
import { onAbort } from "../base/on-abort.ts";
import { znodePath } from "../protocol/argument-schemas.ts";
import type { MultiOp } from "../protocol/multi.ts";
import { OpCode } from "../protocol/opcode.ts";
import { validatePath, withoutChroot } from "../protocol/path.ts";
import type { ACL } from "../protocol/records/data.ts";
import type { CallOptions, ReadOptions, WatchableOptions } from "./call-options.ts";
import type { CallTracing } from "./call-tracing.ts";
import { ownBytes, withChroot } from "./client-paths.ts";
import { AbortedError } from "./errors.ts";
import type { Host } from "./host.ts";
import { Call } from "./machine/call.ts";
import type { ClientInput } from "./machine/ready.ts";
import type { Watcher } from "./machine/watch-registry.ts";
import type { PathRequest } from "./path-request.ts";
import type { RetryPolicy } from "./retry-policy.ts";
import type { WatchCallback, WatchEvent } from "./types.ts";

/** What the dispatchers of a client and of its views share. */
export interface DispatchContext {
  readonly host: Host;
  /** The chroot of the connect string. */
  readonly chroot: string;
  readonly deadlineMs: number;
  /** The {@link Call.renewalMs} of calls with the default deadline. */
  readonly renewalMs: number;
  readonly tracing: CallTracing;
  readonly retries: RetryPolicy;
}

/** Submits the application's calls to the client state machine and returns a promise for each reply. */
export class CallDispatcher {
  /** The prefix of all paths: the chroot of the connect string, followed by the path of a view. */
  readonly chroot: string;
  readonly retries: RetryPolicy;
  readonly #host: Host;
  readonly #deadlineMs: number;
  readonly #renewalMs: number;
  readonly #tracing: CallTracing;
  /** The part of {@link chroot} that the state machine does not remove from the paths of events. */
  readonly #viewPath: string;
  readonly #viewWatchers = new WeakMap<Watcher, Watcher>();

  constructor(
    { host, chroot: shared, deadlineMs, renewalMs, tracing, retries }: DispatchContext,
    chroot: string,
  ) {
    this.#tracing = tracing;
    this.#host = host;
    this.chroot = chroot;
    this.retries = retries;
    this.#deadlineMs = deadlineMs;
    this.#renewalMs = renewalMs;
    this.#viewPath = chroot.slice(shared.length);
  }

  /** Returns the watcher to register for an application's callback. It is the same one each time. */
  watcherFor(callback: Watcher): Watcher {
    if (this.#viewPath === "") return callback;
    let watcher = this.#viewWatchers.get(callback);
    if (watcher === undefined) {
      watcher = (event: WatchEvent) =>
        (callback as WatchCallback)({ ...event, path: withoutChroot(event.path, this.#viewPath) });
      this.#viewWatchers.set(callback, watcher);
    }
    return watcher;
  }

  /**
   * Validates and submits a request for one path, given without the chroot. Invalid arguments reject the promise, like
   * any other error.
   * @param number the expected version, or the operation's other numeric argument
   */
  request<T>(
    what: PathRequest,
    path: string,
    options: CallOptions | undefined,
    number = 0,
    data: Uint8Array | null = null,
    acl: readonly ACL[] | null = null,
    convert: Call["convert"] = null,
  ): Promise<T> {
    // Fast path: almost every path is valid, so `znodePath` is consulted only to build the error message.
    if (typeof path !== "string" || validatePath(path) !== undefined)
      return Promise.reject(misuse(what.call, "path", znodePath.issueOf(path)!));
    let provided: WatchableOptions | undefined;
    if (options !== undefined) {
      try {
        provided = what.takes.validate(options, what.call) as WatchableOptions;
      } catch (error) {
        return Promise.reject(error);
      }
    }
    const call = new Call(what.op, withChroot(this.chroot, path));
    call.number = number;
    call.data = data;
    call.acl = acl;
    call.method = what.call;
    call.convert = convert;
    if (what.table !== null && provided?.watch !== undefined)
      call.watch(this.watcherFor(provided.watch as Watcher), what.table);
    return this.submit<T>(call, provided);
  }

  /**
   * Returns the options for the requests of a call that takes several. Whenever their `deadlineMs` is read, it is what
   * is left of the caller's deadline, so a copy of them is good for one request only.
   */
  shareDeadline<O extends CallOptions>(options: O): O {
    if (options.deadlineMs === undefined) return options;
    const host = this.#host;
    const endMs = host.nowMs + options.deadlineMs;
    return {
      ...options,
      get deadlineMs() {
        return Math.max(1, endMs - host.nowMs);
      },
    };
  }

  /** Submits a prepared call. Its path, if any, must include the chroot, and `options` must already be validated. */
  submit<T>(call: Call, options: ReadOptions | undefined, input: ClientInput = call): Promise<T> {
    if (input === call && this.retries.applies(options)) return this.#submitWithRetries(call, options ?? {});
    call.chroot = this.chroot;
    const signal = options?.signal;
    if (signal?.aborted === true) return Promise.reject(abortedBefore(signal));
    call.deadlineMs = this.#host.nowMs + (options?.deadlineMs ?? this.#deadlineMs);
    if (options?.deadlineMs === undefined) call.renewalMs = this.#renewalMs;
    const promise = new Promise<T>((resolve, reject) => {
      call.resolve = resolve as (value: never) => void;
      call.reject = reject;
    });
    if (options?.linearizable === true && !call.isWrite) this.#syncBefore(call);
    this.#host.step(input);
    if (signal !== undefined) this.#listen(call, signal);
    this.#tracing.follow(call);
    return promise;
  }

  /** Each attempt is a call of its own. The data is copied, because the caller may reuse its buffers meanwhile. */
  #submitWithRetries<T>(original: Call, options: ReadOptions): Promise<T> {
    const { op, path, acl, number, ttlMs, method, convert, watcher, watchTable } = original;
    const data = ownBytes(original.data);
    const extra = op === OpCode.multi ? (original.extra as MultiOp[]).map(withOwnData) : original.extra;
    return this.retries.run(original.isWrite ? "write" : "read", options, async (limits) => {
      const call = new Call(op, path, { data, acl, number, ttlMs, extra });
      Object.assign(call, { method, convert, watcher, watchTable });
      const result = await this.submit<T>(call, limits);
      original.zxid = call.zxid;
      return result;
    });
  }

  /** Both requests leave together, so the read keeps its place among the calls and needs no second round trip. */
  #syncBefore(read: Call): void {
    read.sync = new Call(OpCode.sync, withChroot(this.chroot, "/"));
    read.sync.deadlineMs = read.deadlineMs;
    read.sync.renewalMs = read.renewalMs;
    this.#host.step(read.sync);
  }

  #listen(call: Call, signal: AbortSignal): void {
    const abort = (): void => this.#host.step({ kind: "withdrawn", call, reason: signal.reason });
    call.release = onAbort(signal, abort);
  }
}

function withOwnData(operation: MultiOp): MultiOp {
  return "data" in operation ? { ...operation, data: ownBytes(operation.data) } : operation;
}

function abortedBefore(signal: AbortSignal): AbortedError {
  return new AbortedError("the call was aborted before it was made", "not-applied", signal.reason);
}
