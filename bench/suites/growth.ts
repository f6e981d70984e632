import { openFilesMax } from "../../test/support/processes/proc.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Load } from "../load/jobs.ts";
import { LoadProcess } from "../load-process.ts";
import type { BenchOptions, SubjectName } from "../options.ts";
import type { Figures } from "../report.ts";
import { shown, warmUp } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { type Measured, P99, PEAK, RATE, type Workload } from "../workloads.ts";
import { DEEP } from "./loads.ts";
import { HERD_SETTINGS } from "./tails.ts";

const MIX = { kind: "throughput", plan: "mix", ...DEEP } as const;
/** The file descriptors that a server needs in addition to the client connections. */
const SPARE_FILES = 200;
const WATCHERS = 100;
/** Few enough that the tree stays small with 1,000 KiB in each. */
const SIZED_ZNODES = 20;

/** The servers and the load at one point of an axis. */
interface Point {
  readonly cluster: Cluster;
  readonly load: Load;
  /** A cheaper load that exercises the same code. */
  readonly warmupLoad?: Load;
}

interface Axis {
  readonly name: string;
  readonly title: string;
  points(): readonly number[];
  /** Yields the points in order. It reuses the previous point's warm servers where possible. */
  walk(context: BenchContext, name: SubjectName, points: readonly number[]): AsyncGenerator<Point>;
}

const AXES: readonly Axis[] = [
  {
    name: "znodes",
    title: "Znodes of 100 B: 90 % get across the tree, 10 % set, 8 × 32",
    points: () => [10_000, 100_000, 1_000_000, 5_000_000],
    async *walk(context, name, points) {
      for (const znodes of points) {
        await using cluster = await context.startPrepared(name, { servers: 1, znodes });
        await cluster.settle();
        yield { cluster, load: { ...MIX, data: { treeZnodes: znodes } } };
      }
    },
  },
  {
    name: "sessions",
    title: "Idle sessions: 90 % get, 10 % set, 8 × 32 beside them",
    points: () => [
      ...new Set([100, 1000, 10_000, 20_000].map((count) => Math.min(count, openFilesMax() - SPARE_FILES))),
    ],
    async *walk(context, name, points) {
      await using cluster = await context.startPrepared(name, { servers: 1, settings: HERD_SETTINGS });
      using herd = new LoadProcess(false);
      for (const sessions of points) {
        await herd.run({ kind: "growHerd", ports: cluster.ports, sessions });
        yield { cluster, load: MIX };
        await herd.run({ kind: "pingHerd" });
      }
    },
  },
  {
    name: "watches",
    title: "Watches: one write at a time, which fires up to 100 of them",
    points: () => [1, 100, 10_000, 100_000, 1_000_000],
    async *walk(context, name, points) {
      await using cluster = await context.startPrepared(name, { servers: 1 });
      for (const watches of points) {
        const warmupLoad = { kind: "watchers", watchers: Math.min(watches, WATCHERS) } as const;
        yield {
          cluster,
          warmupLoad,
          load: { ...warmupLoad, otherWatches: watches / warmupLoad.watchers - 1 },
        };
      }
    },
  },
  {
    name: "servers",
    title: "Servers on one machine: set 1 KiB, 8 × 32",
    points: () => [1, 3, 5, 7],
    async *walk(context, name, points) {
      for (const servers of points) {
        await using cluster = await context.startPrepared(name, { servers });
        yield { cluster, load: { ...MIX, plan: "set" } };
      }
    },
  },
  {
    name: "data",
    title: "KiB of data in a znode: 90 % get, 10 % set, 8 × 4",
    points: () => [0.1, 1, 100, 1000],
    async *walk(context, name, points) {
      await using cluster = await context.startPrepared(name, { servers: 1 });
      for (const kib of points) {
        const data = { nodes: SIZED_ZNODES, bytes: Math.round(kib * 1024) };
        await context.load.run({ kind: "prepare", port: cluster.port, data });
        yield { cluster, load: { ...MIX, depth: 4, data } };
      }
    },
  },
];

const pointMs = ({ seconds, rounds }: BenchOptions): number => seconds * rounds * 1000;

async function measure(context: BenchContext, axis: Axis): Promise<Measured> {
  const { options } = context;
  const points = axis.points().slice(0, options.points);
  const figures: Figures = {};
  let isCold = false;
  for (const name of options.subjects) {
    const curve: number[][] = [];
    for await (const { cluster, load, warmupLoad = load } of axis.walk(context, name, points)) {
      if (
        !(await warmUp(cluster.pids, options.warmup, (ms) =>
          context.load.measure(cluster, warmupLoad, ms, 0),
        ))
      )
        isCold = true;
      const result = await context.load.measure(cluster, load, pointMs(options));
      curve.push(
        shown(`${name} at ${points[curve.length]}`, [RATE.of(result), P99.of(result), cluster.peakMib]),
      );
    }
    figures[name] = [curve.flat()];
  }
  return {
    metrics: points.flatMap((at) => [RATE, P99, PEAK].map((metric) => ({ ...metric, at }))),
    figures,
    isCold,
  };
}

/** The workloads of `npm run bench -- growth`: throughput, latency and memory along one axis each. */
export const GROWTH_WORKLOADS: readonly Workload[] = AXES.map((axis) => ({
  name: axis.name,
  title: axis.title,
  run: (context) => measure(context, axis),
}));
