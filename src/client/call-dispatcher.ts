import { misuse } from "../base/arguments/index.ts";
import { znodePath } from "../protocol/argument-schemas.ts";
import { OpCode } from "../protocol/opcode.ts";
import { validatePath } from "../protocol/path.ts";
import type { ACL } from "../protocol/records/data.ts";
import type { CallOptions, ReadOptions, WatchableOptions } from "./call-options.ts";
import type { CallTracing } from "./call-tracing.ts";
import { withChroot } from "./client-paths.ts";
import { AbortedError } from "./errors.ts";
import type { Host } from "./host.ts";
import { Call } from "./machine/call.ts";
import type { ClientInput } from "./machine/ready.ts";
import type { Watcher } from "./machine/watch-registry.ts";
import type { PathRequest } from "./path-request.ts";

/** Submits the application's calls to the client state machine and returns a promise for each reply. */
export class CallDispatcher {
  readonly chroot: string;
  readonly #host: Host;
  readonly #deadlineMs: number;
  readonly #tracing: CallTracing;

  constructor(host: Host, chroot: string, deadlineMs: number, tracing: CallTracing) {
    this.#tracing = tracing;
    this.#host = host;
    this.chroot = chroot;
    this.#deadlineMs = deadlineMs;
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
    let given: WatchableOptions | undefined;
    if (options !== undefined) {
      try {
        given = what.takes.given(options, what.call) as WatchableOptions;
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
    if (what.table !== null && given?.watch !== undefined) call.watch(given.watch as Watcher, what.table);
    return this.submit<T>(call, given);
  }

  /** Submits a prepared call. Its path, if any, must include the chroot, and `options` must already be validated. */
  submit<T>(call: Call, options: ReadOptions | undefined, input: ClientInput = call): Promise<T> {
    const signal = options?.signal;
    if (signal?.aborted === true) return Promise.reject(abortedBefore(signal));
    call.deadlineMs = this.#host.nowMs + (options?.deadlineMs ?? this.#deadlineMs);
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

  /** Both requests leave together, so the read keeps its place among the calls and needs no second round trip. */
  #syncBefore(read: Call): void {
    read.sync = new Call(OpCode.sync, withChroot(this.chroot, "/"));
    read.sync.deadlineMs = read.deadlineMs;
    this.#host.step(read.sync);
  }

  #listen(call: Call, signal: AbortSignal): void {
    const abort = (): void => this.#host.step({ kind: "withdrawn", call, reason: signal.reason });
    signal.addEventListener("abort", abort, { once: true });
    call.release = () => signal.removeEventListener("abort", abort);
  }
}

function abortedBefore(signal: AbortSignal): AbortedError {
  return new AbortedError("the call was aborted before it was made", "not-applied", signal.reason);
}
