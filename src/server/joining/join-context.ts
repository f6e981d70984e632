import { scaleTimeout } from "../../base/scale-timeout.ts";
import type { Client } from "../../client/client.ts";
import { KeeperError } from "../../client/errors.ts";
import type { Config, JoiningConfig } from "../../config/config.ts";
import type { HostPorts } from "../host-ports.ts";
import { sleep } from "../timers.ts";
import { isOvertaken } from "./ensemble-session.ts";

/** How a server reaches the client ports of its seeds. */
export interface SeedAccess {
  /** Resolves with a seed's response to `srvr`. */
  status(seed: string, timeoutMs: number): Promise<string>;
  /** Opens a session with the server's credential. The time limit also applies to each call. */
  connect(seeds: readonly string[], timeoutMs: number, signal: AbortSignal | undefined): Promise<Client>;
}

/** What joining needs from the composition root. */
export interface JoinPorts extends HostPorts {
  readonly seeds: SeedAccess;
}

const PAUSE_MS_MAX = 500;
const TIMEOUT_MS_MAX = 10_000;
const REMINDER_MS = 60_000;

/** The retries of a joining server: their sessions, their pauses, and the log lines that explain them. */
export class JoinContext {
  readonly config: Config;
  readonly joining: JoiningConfig;
  readonly ports: JoinPorts;
  readonly initLimitMs: number;
  readonly timeoutMs: number;
  readonly #signal: AbortSignal | undefined;
  readonly #reported = new Set<string>();
  #remindAtMs = 0;

  constructor(config: Config, ports: JoinPorts, signal: AbortSignal | undefined) {
    this.config = config;
    this.joining = config.joining!;
    this.ports = ports;
    this.initLimitMs = config.ensemble.initLimitTicks * config.sessions.tickTimeMs;
    this.timeoutMs = Math.min(this.initLimitMs, scaleTimeout(TIMEOUT_MS_MAX, config.sessions.tickTimeMs));
    this.#signal = signal;
  }

  get isStopped(): boolean {
    return this.#signal?.aborted === true;
  }

  get nowMs(): number {
    return this.ports.clock.now().elapsedMs;
  }

  /** Waits for the next attempt. The jitter keeps servers that start together from colliding again. */
  pause(): Promise<void> {
    const { timer, rng } = this.ports;
    const halfMs = Math.ceil(Math.min(this.config.sessions.tickTimeMs, PAUSE_MS_MAX) / 2);
    return sleep(timer, halfMs + rng.below(halfMs));
  }

  /** Runs `work` in a session of its own. A failure is logged, and resolves with undefined. */
  async attempt<T>(seeds: readonly string[], work: (client: Client) => Promise<T>): Promise<T | undefined> {
    let client: Client | undefined;
    try {
      client = await this.ports.seeds.connect(seeds, this.timeoutMs, this.#signal);
      return await work(client);
    } catch (error) {
      if (!isOvertaken(error)) this.explain(reasonOf(error));
      return undefined;
    } finally {
      await client?.close();
    }
  }

  /** Logs why the server waits, once a minute for each reason. */
  explain(reason: string): void {
    if (this.nowMs >= this.#remindAtMs) {
      this.#reported.clear();
      this.#remindAtMs = this.nowMs + REMINDER_MS;
    }
    if (this.isStopped || this.#reported.has(reason)) return;
    this.#reported.add(reason);
    this.ports.log.warn({}, `this server is waiting to join: ${reason}`);
  }
}

function reasonOf(error: unknown): string {
  const code = error instanceof KeeperError ? error.code : undefined;
  switch (code) {
    case "NOAUTH":
      return (
        "it is not authorised. Set member.authFile to a user with write permission on /zookeeper/config, or run " +
        "`menagerie member add` and `menagerie member promote` for it"
      );
    case "RECONFIGDISABLED":
      return "the seeds do not have reconfigEnabled=true";
    case "NEWCONFIGNOQUORUM":
      return "too few voters are in sync for a larger quorum. Start or remove the missing ones";
    case "BADARGUMENTS":
      return "the leader rejects member.address, which another member may have. The leader's log has the reason";
    default:
      return error instanceof Error ? error.message : String(error);
  }
}
