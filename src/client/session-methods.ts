import {
  bytes,
  checkNoSurplus,
  nonEmptyString,
  oneOf,
  rejectSurplus,
  type Schema,
  string,
} from "../base/arguments/index.ts";
import type { Clock, Timer } from "../base/ports.ts";
import { OpCode } from "../protocol/opcode.ts";
import { LAST_CHANGE_ZXID } from "../protocol/operation-marker.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { CallDispatcher } from "./call-dispatcher.ts";
import {
  CALL,
  type CallOptions,
  READ,
  type ReadOptions,
  type ReconfigOptions,
  type WatchableOptions,
} from "./call-options.ts";
import { getConfig, reconfig } from "./calls/reconfig.ts";
import { ownBytes } from "./client-paths.ts";
import { formatAddress, type ServerAddress, serverAddresses } from "./connect-string.ts";
import type { EnsembleConfig } from "./ensemble-config.ts";
import { type ConnectionError, MisuseError } from "./errors.ts";
import { Call } from "./machine/call.ts";
import type { ClientLog } from "./options.ts";
import type { ClientScope, SharedConnection } from "./shared-connection.ts";
import type { ClientState, Identity, Session } from "./types.ts";

/** The members of a `Client` that concern its session, its connection and the ensemble. */
export abstract class SessionMethods {
  readonly #shared: SharedConnection;
  readonly #dispatcher: CallDispatcher;

  /** @internal */
  constructor(scope: object) {
    const { shared, dispatcher } = scope as ClientScope;
    this.#shared = shared;
    this.#dispatcher = dispatcher;
  }

  /** The current state of the connection and the session. */
  get state(): ClientState {
    return this.#shared.states.current;
  }

  /** Id, password and timeout of the session; undefined before the first connection and after an expiry. */
  get session(): Session | undefined {
    return this.#shared.session;
  }

  /** The time on the clock of {@link ports} until which the servers are certain to keep the session. @internal */
  get sessionEndsMs(): number {
    return this.#shared.machine.sessionEndsMs;
  }

  /** A time on the clock of {@link ports} after which a quorum has committed a write of this client. @internal */
  get confirmedMs(): number {
    return this.#shared.machine.confirmedMs;
  }

  /** The error of a server that lacks this client's data, while the client waits for another. @internal */
  get rollback(): ConnectionError | undefined {
    return this.#shared.machine.rollback;
  }

  /** The shortest timeout that any server has granted to the current or last session. @internal */
  get shortestTimeoutMs(): number {
    return this.#shared.machine.shortestTimeoutMs;
  }

  /** The clock and the timer by which the client measures its session. @internal */
  get ports(): { readonly clock: Clock; readonly timer: Timer } {
    return this.#shared.ports;
  }

  /** The `log` option, for the warnings of recipes. @internal */
  get recipeLog(): ClientLog | undefined {
    return this.#shared.options.log;
  }

  /** The `name` option, by which recipes name this process. @internal */
  get recipeName(): string | undefined {
    return this.#shared.options.name;
  }

  /** An object that is the same for a client and its views. @internal */
  get connectionKey(): object {
    return this.#shared;
  }

  /** The highest zxid seen in any reply. */
  get lastZxid(): Zxid {
    return this.#shared.machine.lastZxid;
  }

  /** @internal */
  get [LAST_CHANGE_ZXID](): Zxid {
    return this.#shared.machine.lastChangeZxid;
  }

  /** The `host:port` of the connected server, or undefined while disconnected. */
  get server(): string | undefined {
    const server = this.#shared.machine.server;
    return server === undefined ? undefined : formatAddress(server);
  }

  /** The prefix that is added to every path of this client, or "" if there is none. */
  get chroot(): string {
    return this.#dispatcher.chroot;
  }

  /**
   * The latest connection error for each server, which explains why the client is not connected. A server's entry is
   * cleared when a connection to it succeeds.
   */
  get connectionFailures(): readonly ConnectionError[] {
    return this.#shared.machine.failures;
  }

  /** How many servers a round of attempts covers, as far as names have been looked up. @internal */
  get serverCount(): number {
    return this.#shared.machine.serverCount;
  }

  /**
   * Calls `listener` on every state change, or for every new session. Returns a function that removes the listener.
   * @example
   * ```ts
   * const unsubscribe = zk.on("state", (state) => console.log(`the client is ${state}`));
   * unsubscribe();
   * ```
   */
  on(event: "state", listener: (state: ClientState) => void): () => void;
  on(event: "session", listener: (session: Session) => void): () => void;
  on(
    event: "state" | "session",
    listener: ((state: ClientState) => void) | ((session: Session) => void),
  ): () => void {
    anEvent.check(event, "on", "event");
    if (event === "state") return this.#shared.states.changes.on(listener as (state: ClientState) => void);
    return this.#shared.sessions.on(listener as (session: Session) => void);
  }

  /**
   * Waits until the client is in the given state, or one of the given states, and resolves with that state. If the
   * client ends first, the promise rejects with the error that ended it.
   * @throws {@link AbortedError} if `signal` is aborted
   * @throws {@link DeadlineError} after `deadlineMs`; by default there is no time limit
   */
  when(state: ClientState | readonly ClientState[], options?: CallOptions): Promise<ClientState> {
    return rejectSurplus("when", arguments, 2) ?? this.#shared.states.when(state, options);
  }

  /**
   * Adds credentials to the current connection and every later one. Resolves once a server has accepted them. If a
   * server rejects them, the client ends with {@link AuthFailedError}.
   *
   * If the call times out or is aborted before that, the credentials are not sent again. A server that has already
   * received them keeps them until the connection closes.
   * @example
   * ```ts
   * await zk.addAuth("digest", `alice:${password}`);
   * ```
   */
  async addAuth(scheme: string, auth: string | Uint8Array | null, options?: CallOptions): Promise<void> {
    checkNoSurplus("addAuth", arguments, 3);
    nonEmptyString.check(scheme, "addAuth", "scheme");
    credential.check(auth, "addAuth", "auth");
    const extra = { type: 0, scheme, auth: ownBytes(auth) };
    const call = new Call(OpCode.auth, null, { extra });
    await this.#dispatcher.submit(call, CALL.validate(options, "addAuth"), { kind: "auth", call });
    this.#shared.feeds.authenticated(scheme, extra.auth);
  }

  /** Resolves with the identities that this connection is authenticated as. Requires ZooKeeper 3.7 or later. */
  async whoAmI(options?: CallOptions): Promise<Identity[]> {
    checkNoSurplus("whoAmI", arguments, 1);
    return this.#dispatcher.submit(new Call(OpCode.whoAmI, null), CALL.validate(options, "whoAmI"));
  }

  /**
   * Resolves with the paths of this session's ephemeral znodes that start with `prefix`, which is compared as a plain
   * string. Requires ZooKeeper 3.6 or later.
   */
  async ephemerals(prefix = "/", options?: ReadOptions): Promise<string[]> {
    checkNoSurplus("ephemerals", arguments, 2);
    string.check(prefix, "ephemerals", "prefix");
    // A blank prefix matches every path. Appending one without a slash would match the siblings of the chroot.
    const relative = prefix.trim() === "" ? "/" : prefix;
    const path = relative.startsWith("/") ? this.chroot + relative : relative;
    return this.#dispatcher.submit(
      new Call(OpCode.getEphemerals, path),
      READ.validate(options, "ephemerals"),
    );
  }

  /** Resolves with the ensemble's current configuration. A `watch` fires when the configuration changes. */
  config(options?: WatchableOptions): Promise<EnsembleConfig> {
    return rejectSurplus("config", arguments, 1) ?? getConfig(this.#dispatcher, options);
  }

  /**
   * Changes the ensemble's membership and resolves with the new configuration. Requires write permission on
   * /zookeeper/config, and `reconfigEnabled` on the servers.
   */
  reconfig(options: ReconfigOptions): Promise<EnsembleConfig> {
    return rejectSurplus("reconfig", arguments, 1) ?? reconfig(this.#dispatcher, options);
  }

  /**
   * Replaces the list of servers. The client may move to another server so that clients stay evenly distributed.
   * @throws MisuseError if the list is empty or invalid
   */
  updateServerList(servers: readonly ServerAddress[]): void {
    serverAddresses.check(servers, "updateServerList", "servers");
    if (servers.length === 0) throw new MisuseError("the server list is empty");
    this.#shared.host.step({ kind: "servers", servers });
    this.#shared.feeds.client?.updateServerList(servers);
  }
}

const anEvent: Schema<"state" | "session"> = oneOf("state", "session");
/** null is allowed and sends no credential at all, which servers reject. */
const credential: Schema<string | Uint8Array | null> = string.or(bytes).orNull().secret();
