// Direct, moving and proxied clients share one ensemble and one fault. The last two may not be worse off.

import { createPrng } from "../../src/base/prng.ts";
import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { type FaultContext, ROUTE_FAULTS, type RouteFault } from "./route-faults.ts";
import { ROUTES, type Route, RouteOutcome } from "./route-outcome.ts";
import { APP, onSecuredCluster } from "./secured-cluster.ts";
import { BALANCER, PROXY, startVirtualBalancer, startVirtualProxy } from "./virtual-relays.ts";

const TIMEOUTS_MS = [4000, 6000, 10_000, 18_000, 30_000];
/**
 * All routes begin their writes at the same instants, this far apart. On slow disks, a write's place between two flushes
 * decides whether its client times out, so independent pauses would compare luck.
 */
const WRITE_INTERVAL_MS = 500;

export interface RouteTrial {
  readonly seed: number;
  readonly fault: RouteFault;
  readonly faultMs: number;
  readonly timeoutMs: number;
  readonly voters: number;
  /** Whether all routes reach the servers through one load balancer. */
  readonly isBalanced: boolean;
}

export interface RouteOutcomes extends Record<Route, RouteOutcome> {
  readonly proxyMoves: number;
}

/** Derives a trial from a seed. Consecutive seeds cover all faults. */
export function trialOf(seed: number): RouteTrial {
  const rng = createPrng(seed);
  const faults = Object.keys(ROUTE_FAULTS) as RouteFault[];
  return {
    seed,
    fault: faults[seed % faults.length]!,
    faultMs: 500 + rng.below(7500),
    timeoutMs: TIMEOUTS_MS[rng.below(TIMEOUTS_MS.length)]!,
    voters: rng.below(4) === 0 ? 5 : 3,
    isBalanced: rng.below(4) === 0,
  };
}

/** On each route and server, one client writes, one is idle, and one arrives during the fault. */
export function compareRoutes(trial: RouteTrial): Promise<RouteOutcomes> {
  return onSecuredCluster(trial.seed, trial.voters, async (cluster) => {
    const { clock, members } = cluster;
    const sids = members.map(({ sid }) => sid);
    await startVirtualBalancer(cluster, sids);
    const proxy = await startVirtualProxy(cluster, trial.isBalanced ? [BALANCER] : sids, {
      credentials: { sasl: APP },
    });
    const outcomes = { direct: new RouteOutcome(), moving: new RouteOutcome(), proxied: new RouteOutcome() };
    const finishers: (() => void)[] = [];
    const addClients = async (role: Role): Promise<void> => {
      for (const route of ROUTES) {
        for (const at of sids.keys()) {
          const listed = trial.isBalanced ? [BALANCER] : [...sids.slice(at), ...sids.slice(0, at)];
          const client = cluster.client(route === "proxied" ? [PROXY] : listed, {
            sessionTimeoutMs: trial.timeoutMs,
            movesSession: route === "moving",
            serverOrder: "asListed",
            sasl: APP,
          });
          const offsetMs = Math.floor((at * WRITE_INTERVAL_MS) / sids.length);
          finishers.push(observe(cluster, client, role, offsetMs, outcomes[route]));
        }
        // The balancer then gives each route every server.
        await clock.advance(100);
      }
    };
    await addClients("writer");
    await addClients("idle");
    await clock.advance(1000 + ((trial.seed * 379) % (trial.timeoutMs / 2)));
    const leader = members.find(({ peer }) => peer?.state === "leading")!;
    const followers = members.filter((each) => each !== leader) as unknown as FaultContext["followers"];
    ROUTE_FAULTS[trial.fault]({ cluster, leader, followers, ms: trial.faultMs });
    await clock.advance(1000);
    await addClients("newcomer");
    await clock.advance(trial.timeoutMs + trial.faultMs + 4000);
    for (const finish of finishers) finish();
    return { ...outcomes, proxyMoves: proxy.status().counters.moves };
  });
}

type Role = "writer" | "idle" | "newcomer";

/** Runs a client and adds what it sees to `outcome`. Returns the function that counts a wait that has not ended. */
function observe(
  { clock }: ScriptedCluster,
  self: ReturnType<ScriptedCluster["client"]>,
  role: Role,
  offsetMs: number,
  outcome: RouteOutcome,
): () => void {
  const measure = role === "newcomer" ? "connectMs" : "waitMs";
  let sinceMs = role === "newcomer" ? clock.now().elapsedMs : undefined;
  const endWait = (): void => {
    if (sinceMs !== undefined) outcome.waited(measure, clock.now().elapsedMs - sinceMs);
    sinceMs = undefined;
  };
  if (role === "newcomer") self.client.when("connected").then(endWait, endWait);
  else outcome.follow(self.client);
  if (role === "writer")
    void self.repeat(1, async (client) => {
      const pauseMs = WRITE_INTERVAL_MS - ((clock.now().elapsedMs + offsetMs) % WRITE_INTERVAL_MS);
      await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
      sinceMs ??= clock.now().elapsedMs;
      await client.set("/", self.name);
      endWait();
    });
  return endWait;
}
