import { Emitter } from "../base/emitter.ts";
import type { OfferCache } from "./bulk/server-offer.ts";
import { CallDispatcher, type DispatchContext } from "./call-dispatcher.ts";
import { CallTracing } from "./call-tracing.ts";
import type { OpenWatches } from "./calls/watch-calls.ts";
import type { ClientPorts } from "./client-ports.ts";
import type { ConnectString } from "./connect-string.ts";
import { ClientFeeds } from "./feed/client-feeds.ts";
import { type FeedClient, FeedConnection } from "./feed/feed-connection.ts";
import { Host } from "./host.ts";
import { ClientMachine } from "./machine/client-machine.ts";
import { machineOptionsOf } from "./machine-options-of.ts";
import type { ResolvedOptions } from "./options.ts";
import { renewsDeadlines } from "./renewed-deadlines.ts";
import { RetryPolicy } from "./retry-policy.ts";
import { StateTracker } from "./state-tracker.ts";
import type { ClientState, Session } from "./types.ts";
import { UpdateTurns } from "./values/update-turns.ts";

/** The session and the connection of a client, which its views share. */
export class SharedConnection implements DispatchContext {
  readonly machine: ClientMachine;
  readonly host: Host;
  readonly ports: ClientPorts;
  readonly options: ResolvedOptions;
  readonly chroot: string;
  readonly deadlineMs: number;
  readonly renewalMs: number;
  readonly tracing: CallTracing;
  readonly retries: RetryPolicy;
  readonly updates: UpdateTurns;
  readonly offers: OfferCache = {};
  readonly states: StateTracker;
  readonly sessions = new Emitter<Session>();
  readonly feeds: ClientFeeds;
  readonly watches: OpenWatches = new Map();
  #shown: { readonly own: Session; readonly copy: Session } | undefined;

  /** @param openClient creates the second client that the change feeds need */
  constructor(
    where: ConnectString,
    options: ResolvedOptions,
    ports: ClientPorts,
    openClient: (where: ConnectString, options: ResolvedOptions, ports: ClientPorts) => FeedClient,
  ) {
    this.ports = ports;
    this.options = options;
    this.chroot = where.chroot;
    this.deadlineMs = options.requestDeadlineMs;
    this.renewalMs = renewsDeadlines(options) ? this.deadlineMs : 0;
    this.machine = new ClientMachine(machineOptionsOf(where, options, ports));
    this.states = new StateTracker(
      ports.timer,
      () => this.machine.endError,
      () => this.machine.rollback,
    );
    this.host = new Host(this.machine, ports, where.chroot, {
      state: (state) => this.#stateChanged(state),
      session: () => this.#sessionChanged(),
    });
    this.tracing = new CallTracing(() => this.machine.session?.id);
    this.retries = new RetryPolicy(ports, options, this.machine);
    this.updates = new UpdateTurns(ports.timer);
    this.feeds = new ClientFeeds(this.machine, new CallDispatcher(this, where.chroot), () => {
      const servers = { servers: [...this.machine.servers], chroot: "" };
      // A read-only server may have applied txns that are never committed, so it has no feed.
      const own = {
        ...options,
        session: undefined,
        afterExpiry: "newSession",
        readOnly: "refused",
        retry: false,
      } as const;
      return new FeedConnection(ports, options.replyBytesMax, (feedPorts) =>
        openClient(servers, own, feedPorts),
      );
    });
  }

  /** A copy, because the application may transfer the password's buffer to a thread that resumes the session. */
  get session(): Session | undefined {
    const own = this.machine.session;
    if (own === undefined) return undefined;
    if (this.#shown?.own !== own)
      this.#shown = { own, copy: { ...own, password: new Uint8Array(own.password) } };
    return this.#shown.copy;
  }

  async close(keepsSession: boolean): Promise<void> {
    const ended = this.states.when(FINAL_STATES).catch(() => {});
    this.host.step({ kind: "close", keepsSession });
    await Promise.all([ended, this.feeds.endAll()]);
  }

  #sessionChanged(): void {
    const { session } = this;
    if (session !== undefined) this.sessions.emit(session);
  }

  #stateChanged(state: ClientState): void {
    this.states.changed(state);
    if (this.machine.endError === undefined) return;
    for (const watch of this.watches.keys()) watch.end();
    this.retries.cancelDelays();
    void this.feeds.endAll();
  }
}

/**
 * What a client or a view is built on. Constructors take it as `object`, because its type would pull the whole state
 * machine into the package's declarations.
 */
export interface ClientScope {
  readonly shared: SharedConnection;
  readonly dispatcher: CallDispatcher;
}

const FINAL_STATES: readonly ClientState[] = ["closed", "authFailed"];
