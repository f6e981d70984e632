import { STOP_TIMEOUT_MS } from "../servers/process-probes.ts";
import type { Fleet, FleetLoad } from "./fleet.ts";

/** Causes a failure, and resolves with the number of lost sessions once the others are back. */
export type Fault = (fleet: Fleet) => Promise<number>;

/** Kills the member with the most clients among those that have the role. */
function kill(role: "leader" | "follower"): Fault {
  return async (fleet) => {
    const members = await Promise.all(
      fleet.cluster.processes.map(async (server) => {
        const text = await server.sendCommand("srvr");
        return {
          server,
          clients: text.includes(`Mode: ${role}`) ? Number(/Connections: (\d+)/.exec(text)![1]) : 0,
        };
      }),
    );
    const { server, clients } = members.reduce((most, each) => (each.clients > most.clients ? each : most));
    if (clients === 0) throw new Error(`there is no ${role}`);
    await server.kill();
    return fleet.settle();
  };
}

/** The faults in the order in which they run. Each leaves the next one's victim at least a third of the clients. */
export const FAULTS = {
  "follower killed": kill("follower"),
  "leader killed": kill("leader"),
  async "rolling restart"(fleet) {
    const { cluster } = fleet;
    const leader = await cluster.leader();
    for (const server of [...cluster.processes.filter((each) => each !== leader), leader]) {
      await server.stop(STOP_TIMEOUT_MS);
      server.launch();
      const lost = await fleet.settle();
      if (lost > 0) return lost;
      await cluster.startStopped();
    }
    return 0;
  },
  async "full restart"(fleet) {
    await fleet.cluster.end("kill");
    for (const server of fleet.cluster.processes) server.launch();
    return fleet.settle();
  },
} satisfies Record<string, Fault>;

/** Runs a fault under load. Unless sessions are lost, it then restores the ensemble and checks the watches. */
export async function runFault(
  fleet: Fleet,
  fault: Fault,
  load: FleetLoad,
): Promise<{ lost: number; awaySeconds: number }> {
  let lost = 0;
  const { longestAwayMs } = await fleet.during(load, async () => (lost = await fault(fleet)));
  if (lost > 0) return { lost, awaySeconds: Number.NaN };
  await fleet.fanOut(1);
  await fleet.cluster.startStopped();
  return { lost, awaySeconds: longestAwayMs / 1000 };
}
