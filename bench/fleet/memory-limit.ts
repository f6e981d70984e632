import { startSlowReader } from "../../test/support/clients/slow-reader.ts";
import { processMemory } from "../../test/support/processes/proc.ts";
import { MemoryCgroup } from "../../test/support/servers/memory-cgroup.ts";
import { counted } from "../report.ts";
import { inTurns } from "../rounds.ts";
import { cost, type Workload } from "../workloads.ts";
import { FLUSH_DELAY_MS, Fleet } from "./fleet.ts";
import { TLS_FLEET } from "./reconnecting.ts";

const MIB = 1024 * 1024;
/** Less than the install guide's formula gives for this fleet. */
const LIMIT_MIB = 330;
const SLOW_READERS_PER_MEMBER = 10;
/** The last two leave room for the rest of their request below `jute.maxbuffer`. */
const VALUE_BYTES = [100_000, MIB - 1000, MIB - 999];

/** Sends large values to all sessions of Menagerie servers in real cgroups, which needs root. */
export const MEMORY_LIMIT: Workload = {
  name: "memory-limit",
  title: `1 MiB for each of ${counted(TLS_FLEET.sessions)} TLS sessions, with slow readers and a limit of ${LIMIT_MIB} MiB`,
  flushDelayMs: FLUSH_DELAY_MS,
  async run(context) {
    const subjects = context.options.subjects.filter((side) => side !== "apache");
    const figures = await inTurns(subjects, context.options.givenSizes.rounds ?? 1, async (side) => {
      await context.enter(undefined);
      const cgroups: MemoryCgroup[] = [];
      const stops: (() => void)[] = [];
      await context.keep("cgroups", async () => ({
        async [Symbol.asyncDispose]() {
          for (const cgroup of cgroups) cgroup.remove();
        },
      }));
      const fleet = await Fleet.of(context, side, TLS_FLEET, () => {
        cgroups.push(new MemoryCgroup(`fleet-${cgroups.length}`, LIMIT_MIB * MIB));
        return cgroups.at(-1)!.launcher;
      });
      const { cluster } = fleet;
      try {
        for (const server of cluster.processes)
          for (let n = 0; n < SLOW_READERS_PER_MEMBER; n++)
            stops.push(await startSlowReader(server, cluster.tls));
        let fanOutMs = 0;
        const { longestAwayMs } = await fleet.during({ rate: 1000 }, async () => {
          for (const bytes of VALUE_BYTES) fanOutMs = await fleet.fanOut(bytes);
        });
        if (cgroups.some(({ kills }) => kills > 0)) throw new Error("the kernel has killed a server");
        const peakMib = Math.max(...cluster.pids.map((pid) => processMemory(pid).peakRssBytes)) / MIB;
        return [peakMib, fanOutMs / 1000, longestAwayMs / 1000, await fleet.settle()];
      } finally {
        for (const stop of stops) stop();
      }
    });
    const metrics = [
      cost("peak RSS of the largest server", "MiB"),
      cost("1 MiB reaches all watchers", "s"),
      { ...cost("longest absence", "s"), isCount: true },
      { ...cost("lost", "sessions"), isCount: true },
    ];
    return { metrics, figures };
  },
};
