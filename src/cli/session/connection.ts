import { setMaxListeners } from "node:events";
import { nextTurn } from "../../base/pacing.ts";
import type { Log } from "../../base/ports.ts";
import {
  problemText,
  reasonFor,
  type SettingAdvice,
  type SettingProblem,
} from "../../base/setting-problem.ts";
import type { Client } from "../../client/client.ts";
import { isClientWarning } from "../../client/connect.ts";
import type { ClientState } from "../../client/types.ts";
import { MENAGERIE_WORDING } from "../frame/wording.ts";
import { CallFailure, interrupted, type ServerReason } from "./failure.ts";

/** Creates a client that connects in the background and reports each failed attempt to `log`. */
export type OpenClient = (connectString: string, log: Log) => Client;

/** The final states of a session. */
const DEAD: ReadonlySet<ClientState> = new Set<ClientState>(["expired", "authFailed", "closed"]);

/** Bounds the memory of a command that waits through a long outage. */
const FAILURES_MAX = 100;

/** A command's session with the servers of one connect string. */
export class CommandConnection {
  readonly connectString: string;
  readonly client: Client;
  readonly #waiting = new Set<() => void>();
  readonly #warn: (text: string) => void;
  readonly #advice: SettingAdvice;
  /** The latest reasons since the last connection. */
  #failures: ServerReason[] = [];
  #failureCount = 0;
  #awaitsCloseReply = true;
  protected isClosing = false;

  /**
   * @param warn is told of a long outage, and of renewed certificates that cannot be used
   * @param advice how the user changes the settings that a warning names
   * @throws MisuseError if the connect string is invalid
   */
  constructor(
    connectString: string,
    open: OpenClient,
    warn: (text: string) => void = () => {},
    advice: SettingAdvice = MENAGERIE_WORDING.settings,
  ) {
    this.#advice = advice;
    this.#warn = warn;
    this.connectString = connectString;
    this.client = open(connectString, this.#log());
    this.client.on("state", () => {
      if (this.isConnected) this.#failures = [];
      this.#changed();
    });
  }

  /** Whether the session can still be used. */
  get isAlive(): boolean {
    return !this.isClosing && !DEAD.has(this.client.state);
  }

  get state(): ClientState {
    return this.client.state;
  }

  protected get isConnected(): boolean {
    return this.state === "connected" || this.state === "connectedReadOnly";
  }

  /**
   * Resolves when requests can be sent, or when the session has ended.
   * @throws CallFailure if an attempt has failed for every server, or `timeoutMs` has passed
   */
  async ready(timeoutMs: number, path?: string, signal?: AbortSignal): Promise<void> {
    const before = this.#failureCount;
    const deadline = performance.now() + timeoutMs;
    while (!this.isConnected && this.isAlive) {
      if (signal?.aborted === true) throw interrupted();
      const left = deadline - performance.now();
      const hasTriedAll = this.#failureCount - before >= Math.max(1, this.client.serverCount);
      if (hasTriedAll || left <= 0) throw this.lossError(path);
      await this.#change(left, signal);
    }
  }

  /** Like {@link ready}, but keeps waiting after failed attempts. Resolves with whether the client is connected. */
  async settles(timeoutMs: number): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!this.isConnected && this.isAlive && performance.now() < deadline)
      await this.#change(deadline - performance.now());
    return this.isConnected;
  }

  /** The error for a command that has no connection, with the reasons why no server could be reached. */
  lossError(path?: string): CallFailure {
    return new CallFailure("CONNECTIONLOSS", path, this.#failures);
  }

  /**
   * Lets `close` send its request without waiting for the reply, which makes up for the round trip of a schema check.
   * It is only for a session that owns no ephemeral znode and has no write in flight when it closes.
   */
  skipCloseReply(): void {
    this.#awaitsCloseReply = false;
  }

  /** Closes the session. Without a connection it does not wait for a server. */
  async close(): Promise<void> {
    if (this.isClosing) return;
    this.isClosing = true;
    this.#changed();
    const closed = this.client.close();
    // The request reaches the socket within this turn of the event loop.
    await (this.#awaitsCloseReply ? closed : Promise.race([closed, nextTurn()]));
  }

  #changed(): void {
    for (const wake of [...this.#waiting]) wake();
  }

  #change(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    // Each of a command's concurrent calls adds a listener, and Node would warn of a leak at the eleventh.
    if (signal !== undefined) setMaxListeners(0, signal);
    return new Promise((resolve) => {
      const wake = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener("abort", wake);
        this.#waiting.delete(wake);
        resolve();
      };
      const timer = setTimeout(wake, Math.max(0, timeoutMs));
      signal?.addEventListener("abort", wake);
      this.#waiting.add(wake);
    });
  }

  /** The client's warnings name the options of the library, which the user of a command cannot set. */
  #reworded(message: string, own: SettingProblem | undefined): string {
    let text = message;
    for (const problem of [own, ...this.#failures.map((failure) => failure.problem)])
      if (problem) text = text.replaceAll(reasonFor(problem).message, problemText(problem, this.#advice));
    return text;
  }

  /** Returns a logger that collects the client's messages about failed connection attempts. */
  #log(): Log {
    const note = (fields: object, message: string): void => {
      if (this.isConnected) return;
      this.#failureCount++;
      if (this.#failures.push({ ...fields, message }) > FAILURES_MAX) this.#failures.shift();
      this.#changed();
    };
    const warn = (fields: object, message: string): void => {
      const { problem }: Partial<ServerReason> = fields;
      if (problem?.code === "ROLLED_BACK" || isClientWarning(fields))
        this.#warn(this.#reworded(message, problem));
      else note(fields, message);
    };
    const ignore = (): void => undefined;
    return { debug: ignore, info: note, warn, error: note, fatal: note };
  }
}
