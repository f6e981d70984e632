// The latencies of the 2+2+1 layout, which docs/reference/performance.md publishes.
import { median } from "../../../test/support/figures/statistics.ts";
import type { Drill } from "../drill.ts";
import { RegionalClient } from "../load/regional-client.ts";
import type { Operator } from "../operator.ts";
import { must } from "../procedures.ts";
import { regionOf, THREE_REGIONS } from "../site/regions.ts";
import { within } from "../site/service.ts";

const MAIN_REGIONS = ["a", "b"];
/** The time in which docs/guides/sites.md promises that the leader and the sessions return. */
const RETURN_MS = 60_000;

const EVENTS: Readonly<Record<string, (op: Operator) => Promise<unknown>>> = {
  "a kill": async (op) => {
    const leader = await op.leader();
    await op.kill(leader);
    must(await op.write(1), "writing after the kill");
    await op.start(leader);
  },
  "a rolling restart": (op) => op.rollingRestart(),
};

const idsIn = (op: Operator, ...regions: string[]): number[] =>
  op.ids.filter((id) => regions.includes(regionOf(op.site.regions.layout, id)));

const addressesOf = (op: Operator, ids: readonly number[]): string =>
  ids.map((id) => op.server(id).address).join();

/** Apache's clients cannot prefer a server. They get only the members of their region, which is their best case. */
function startClient(op: Operator, region: string): Promise<RegionalClient> {
  const launcher = op.site.addClientMachine(region);
  const near = addressesOf(op, idsIn(op, region));
  return op.isApache
    ? RegionalClient.start(launcher, near, { failover: "reconnect" })
    : RegionalClient.start(launcher, addressesOf(op, op.ids), { preferredServers: near });
}

async function leadsInMainRegion(op: Operator): Promise<boolean> {
  const leader = await op.findLeader();
  return idsIn(op, ...MAIN_REGIONS).some((id) => id === leader);
}

async function areInTheirRegions(op: Operator, clients: readonly RegionalClient[]): Promise<boolean> {
  const servers = await Promise.all(clients.map((client) => client.server()));
  return MAIN_REGIONS.every((region, at) =>
    idsIn(op, region).some((id) => op.server(id).address === servers[at]),
  );
}

async function measureLatencies(op: Operator): Promise<void> {
  const near = idsIn(op, ...MAIN_REGIONS);
  if (!op.isApache) for (const server of op.members) server.configure({ preferredLeaders: near.join() });
  must((await op.start(...near)) && (await op.start()), "starting the servers");
  const clients = await Promise.all(MAIN_REGIONS.map((region) => startClient(op, region)));

  for (const [event, cause] of Object.entries(EVENTS)) {
    // Each event begins with a well-placed leader. Otherwise the second would undo the effect of the first.
    if (!(await leadsInMainRegion(op))) await op.restart(await op.leader());
    must(await leadsInMainRegion(op), "placing the leader");
    await cause(op);
    // Until an epoch has a txn, Apache's followers can refuse a client that has been connected to a leader.
    must(await op.write(1), `writing after ${event}`);

    const endedMs = performance.now();
    const isPlaced = async (): Promise<boolean> =>
      (op.isApache || (await leadsInMainRegion(op))) && areInTheirRegions(op, clients);
    op.expect(
      (await within(RETURN_MS, isPlaced)) === true,
      `the leader and the sessions return after ${event}`,
    );
    op.note(
      `server ${await op.leader()} leads, ${Math.round(performance.now() - endedMs)} ms after ${event}`,
    );

    const latencies = await Promise.all(clients.map((client) => client.latencies()));
    for (const [at, { readsMs, writesMs }] of latencies.entries()) {
      must(Math.min(...writesMs) >= THREE_REGIONS.ab, "delaying the links");
      const where = `in ${MAIN_REGIONS[at]} after ${event}`;
      op.measure(`read ${where} ms`, median(readsMs));
      op.measure(`write ${where} ms`, median(writesMs));
      // The tolerance for times is meant for outages, and would hide any of these figures.
      op.expect(median(readsMs) < THREE_REGIONS.ab, `a read ${where} stays in its region`);
      op.expect(median(writesMs) < 2 * THREE_REGIONS.ac, `a write ${where} avoids the distant region`);
    }
  }
}

function latencyDrill(position: string, servers: string): Drill {
  return {
    name: `latency-distant-member-${position}`,
    summary: `Clients in both main regions of 2+2+1 members time their calls. The distant member is listed ${position}.`,
    voters: 5,
    layout: { servers, roundTripsMs: THREE_REGIONS },
    startsStopped: true,
    isIdle: true,
    isCpuBound: true,
    run: measureLatencies,
  };
}

export const DRILLS: readonly Drill[] = [latencyDrill("last", "aabbc"), latencyDrill("first", "cbbaa")];
