import { type Client, connect } from "../../src/client/index.ts";
import { type Hold, Lock } from "../../src/recipes/index.ts";
import { processCpuSeconds } from "../../test/support/processes/proc.ts";
import { wait } from "../load/interval.ts";
import { counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { STOP_TIMEOUT_MS } from "../servers/process-probes.ts";
import { cost, type Workload } from "../workloads.ts";
import { FLUSH_DELAY_MS } from "./fleet.ts";

const HOLDERS = 3000;
const AT_ONCE = 50;
/** The default session timeout. Every hold that a fault ends has ended by then. */
const TIMEOUT_MS = 30_000;

const titleOf = (holders: number): string => `${counted(holders)} idle TLS sessions that each hold a lock`;

async function inBatches<T>(count: number, make: (index: number) => Promise<T>): Promise<T[]> {
  const made: T[] = [];
  while (made.length < count) {
    const length = Math.min(AT_ONCE, count - made.length);
    made.push(...(await Promise.all(Array.from({ length }, (_, index) => make(made.length + index)))));
  }
  return made;
}

/** Returns the transactions per second and the processors that the servers use together. */
async function idleCost(cluster: Cluster): Promise<[writes: number, cores: number]> {
  const leader = await cluster.leader();
  const cpuSeconds = (): number => cluster.pids.reduce((sum, pid) => sum + processCpuSeconds(pid), 0);
  const [zxid, cpu, startedAt] = [await leader.zxid(), cpuSeconds(), performance.now()];
  await wait(TIMEOUT_MS);
  const seconds = (performance.now() - startedAt) / 1000;
  return [Number((await leader.zxid()) - zxid) / seconds, (cpuSeconds() - cpu) / seconds];
}

async function killLeader(cluster: Cluster): Promise<void> {
  await (await cluster.leader()).kill();
  await wait(TIMEOUT_MS);
  await cluster.startStopped();
}

async function restartInTurn(cluster: Cluster): Promise<void> {
  const leader = await cluster.leader();
  for (const server of [...cluster.processes.filter((each) => each !== leader), leader]) {
    await server.stop(STOP_TIMEOUT_MS);
    await cluster.startStopped();
  }
  await wait(TIMEOUT_MS);
}

/** What the renewals of idle holders cost, and whether their holds survive. All clients run in this process. */
export const IDLE_HOLDERS: Workload = {
  name: "idle-holders",
  title: titleOf(HOLDERS),
  flushDelayMs: FLUSH_DELAY_MS,
  async run(context) {
    const { sessions = HOLDERS, rounds = 1 } = context.options.givenSizes;
    const subjects = context.options.subjects.filter((side) => side !== "apache");
    const figures = await inTurns(subjects, rounds, async (side) => {
      await context.enter(undefined);
      await using cluster = await context.start(side, { servers: 3, init: "tls" });
      const clients: Client[] = await inBatches(sessions, () =>
        connect(cluster.ensemble.connectString, { tls: cluster.tls! }),
      );
      try {
        const [, coresWithout] = await idleCost(cluster);
        const holds: Hold[] = await inBatches(sessions, (n) =>
          new Lock(clients[n]!, `/locks/${n}`).acquire(),
        );
        const [writes, cores] = await idleCost(cluster);
        const lost = (): number => holds.filter(({ signal }) => signal.aborted).length;
        await killLeader(cluster);
        const lostAfterKill = lost();
        await restartInTurn(cluster);
        return [writes, cores, coresWithout, lostAfterKill, lost() - lostAfterKill];
      } finally {
        await Promise.all(clients.map((client) => client.close({ session: "keep" })));
      }
    });
    const metrics = [
      cost("transactions", "/s"),
      cost("CPU time of all servers", "cores"),
      cost("the same without holds", "cores"),
      { ...cost("leader killed: lost", "holds"), isCount: true },
      { ...cost("rolling restart: lost", "holds"), isCount: true },
    ];
    return { metrics, figures, title: titleOf(sessions) };
  },
};
