import type { DialTarget } from "../client/machine/server-list.ts";
import { ServerProbes } from "../client/move/server-probes.ts";
import type { SessionContext } from "./proxied-session.ts";

/** At most this many sessions move between two servers in each tick, so that rebalancing causes no burst of connections. */
const MOVES_PER_TICK_MAX = 20;
/** Pending probes are given up at this interval. */
const PROBE_TICKS = 20;

/**
 * Moves sessions until their spread is even. A move must not cost a connection that works, so each batch waits until
 * its server has replied to a probe.
 */
export class Rebalancer {
  readonly #context: SessionContext;
  readonly #probes: ServerProbes;
  #ticks = 0;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#probes = new ServerProbes(
      (target, handler) => context.dialer.dial(target, handler),
      (target, journalStart) => this.#probed(target, journalStart !== undefined),
    );
  }

  tick(): void {
    const { clock, pool } = this.#context;
    if (++this.#ticks % PROBE_TICKS === 0) this.#probes.close();
    for (const { from, to } of pool.rebalancing(clock.now().elapsedMs))
      if ([...from.sessions].some((session) => session.mayBeRebalanced)) this.#probes.send(to.target);
  }

  stop(): void {
    this.#probes.close();
  }

  /** A session that still waits for a quiet point is chosen again in the next tick, so no more move than should. */
  #probed(target: DialTarget, isReady: boolean): void {
    const { clock, pool } = this.#context;
    for (const { from, to, count } of pool.rebalancing(clock.now().elapsedMs)) {
      if (to.target !== target) continue;
      // A suspect server is left out for longer each time.
      if (!isReady) pool.suspect(to);
      let left = isReady ? Math.min(count, MOVES_PER_TICK_MAX) : 0;
      for (const session of from.sessions) {
        if (left === 0) break;
        if (session.moveTo(to)) left--;
      }
    }
  }
}
