import { type ChildProcess, spawn } from "node:child_process";
import { ownFile } from "../../base/own-file.ts";
import { TemporaryLoginError } from "./async-sasl.ts";
import type { HelperCalls } from "./helper-process.ts";
import { HELPER_PROGRAM } from "./helper-program.ts";

interface Reply {
  readonly number: number;
  readonly value?: unknown;
  readonly error?: string;
  readonly isMissing?: boolean;
}

/** Environment variables of the Kerberos library. An undefined one is inherited. */
type Variables = Readonly<Record<string, string | undefined>>;

/** This bounds the memory that unauthenticated peers can occupy. */
const PENDING_CALLS_MAX = 10_000;
const PENDING_BYTES_MAX = 64 * 1024 * 1024;

const helpers = new Map<string, GssHelper>();

/**
 * Runs the optional package `kerberos` in a child process, for two reasons. The library takes its keytab and ticket
 * cache from the environment, and one server may have three different ones. And a call that waits for the KDC blocks
 * a thread of Node's pool, which the transaction log needs.
 *
 * The process starts at the first call, and again after a crash. While idle, it does not keep its parent alive.
 */
export class GssHelper {
  readonly #variables: Variables;
  readonly #pending = new Map<number, (reply: Reply | Error) => void>();
  #pendingBytes = 0;
  #child: ChildProcess | undefined;
  #users = 0;
  #lastNumber = 0;

  /** Returns the helper that all users of these variables share. Each of them calls {@link release} once. */
  static acquire(variables: Variables): GssHelper {
    const key = JSON.stringify(variables);
    const helper = helpers.getOrInsertComputed(key, () => new GssHelper(variables));
    helper.#users++;
    return helper;
  }

  private constructor(variables: Variables) {
    this.#variables = Object.fromEntries(
      Object.entries(variables).filter(([, value]) => value !== undefined),
    );
  }

  /** Stops the process if this was its last user. */
  release(): void {
    if (--this.#users > 0) return;
    helpers.delete(JSON.stringify(this.#variables));
    if (this.#child !== undefined) this.#end(this.#child, "it was closed");
  }

  /** @throws Error with the library's message, or {@link TemporaryLoginError} if the process has failed */
  async call<Name extends keyof HelperCalls>(
    name: Name,
    ...args: Parameters<HelperCalls[Name]>
  ): Promise<Awaited<ReturnType<HelperCalls[Name]>>> {
    if (this.#users === 0) throw new Error("the Kerberos login is closed");
    if (this.#pending.size >= PENDING_CALLS_MAX || this.#pendingBytes >= PENDING_BYTES_MAX)
      throw new TemporaryLoginError(
        `${PENDING_CALLS_MAX} logins or ${PENDING_BYTES_MAX} bytes are waiting already`,
      );
    const reply = await this.#send(name, args);
    if (reply instanceof Error) throw reply;
    if (reply.error === undefined) return reply.value as Awaited<ReturnType<HelperCalls[Name]>>;
    throw new Error(reply.isMissing === true ? missingPackage(reply.error) : reply.error);
  }

  async #send(name: string, args: readonly unknown[]): Promise<Reply | Error> {
    this.#child ??= this.#start();
    const child = this.#child;
    const number = ++this.#lastNumber;
    const bytes = args.join().length;
    const replied = new Promise<Reply | Error>((resolve) => this.#pending.set(number, resolve));
    this.#pendingBytes += bytes;
    child.ref();
    // A process that could not be started has no channel. Its error event follows.
    if (child.connected) child.send({ number, name, args });
    const reply = await replied;
    this.#pending.delete(number);
    this.#pendingBytes -= bytes;
    if (this.#pending.size === 0) child.unref();
    return reply;
  }

  #start(): ChildProcess {
    const child = spawn(process.execPath, ["-e", HELPER_PROGRAM, ownFile()], {
      // The parent's NODE_OPTIONS may open a debugger port or load an agent.
      env: { ...process.env, ...this.#variables, NODE_OPTIONS: "" },
      stdio: ["ignore", "ignore", "ignore", "ipc"],
      windowsHide: true,
    });
    child.on("message", (reply: Reply) => this.#pending.get(reply.number)?.(reply));
    child.on("error", (error) => this.#end(child, error.message));
    child.on("exit", (code, signal) => this.#end(child, signal ?? `exit code ${code}`));
    child.channel?.unref();
    return child;
  }

  #end(child: ChildProcess, why: string): void {
    if (this.#child !== child) return;
    this.#child = undefined;
    if (child.connected) child.disconnect();
    const error = new TemporaryLoginError(`the Kerberos helper process has ended (${why})`);
    for (const settle of this.#pending.values()) settle(error);
  }
}

function missingPackage(detail: string): string {
  return (
    `Kerberos needs the optional package "kerberos", which cannot be loaded (${detail}). ` +
    "In a project, run: npm pkg set allowScripts.kerberos=true --json && npm install kerberos && npm rebuild kerberos. " +
    "If menagerie is installed globally, run: npm install --global --allow-scripts=kerberos kerberos"
  );
}
