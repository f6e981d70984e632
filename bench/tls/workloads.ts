import { setTimeout as wait } from "node:timers/promises";
import { connect } from "../../src/client/index.ts";
import type { BenchContext } from "../bench-context.ts";
import type { StormResult } from "../load/jobs.ts";
import { LatencyHistogram } from "../load/latency-histogram.ts";
import type { LoadProcess } from "../load-process.ts";
import type { Metric } from "../metric.ts";
import type { SubjectName } from "../options.ts";
import { inTurns, warmUp } from "../rounds.ts";
import { steadyLoads } from "../suites/loads.ts";
import { CPU_COST, type Measured, RATE, type Workload } from "../workloads.ts";
import { type SecureSubject, startSecure } from "./servers.ts";

/** The connections of a round must have finished their handshakes before the measurement begins. */
const TLS_WARMUP_MS = 1000;
const WARMUP_CLIENTS = 500;

/** One round on one server. */
interface Round extends SecureSubject {
  readonly load: LoadProcess;
  readonly seconds: number;
  /** How many clients the storm has. */
  readonly clients: number;
  /** Receives the load generator's utilization. */
  readonly loadUsed: (share: number) => void;
}

/** A workload of `npm run bench -- tls`. */
interface TlsWorkload {
  readonly name: string;
  readonly title: string;
  readonly metrics: readonly Metric[];
  /** Returns one figure for each metric. */
  measure(round: Round): Promise<number[]>;
}

/** A workload of the plain benchmark, first on the plain port and then on the secure one. */
function onBothPorts(name: string): TlsWorkload {
  const steady = steadyLoads(1).find((each) => each.name === name)!;
  const metrics = [RATE, CPU_COST].flatMap((metric) =>
    ["plain", "TLS"].map((kind) => ({ ...metric, name: `${kind} ${metric.name}` })),
  );
  const measure = async ({ subject, securePort, load, seconds, loadUsed }: Round): Promise<number[]> => {
    const results = [];
    for (const port of [subject.port, securePort]) {
      const runInMs = port === securePort ? TLS_WARMUP_MS : undefined;
      const result = await load.measure(
        { ports: [port], pids: subject.pids },
        steady.load,
        seconds * 1000,
        runInMs,
      );
      loadUsed(result.loadBusy / result.seconds);
      results.push(result);
    }
    return [...results.map(RATE.of), ...results.map(CPU_COST.of)];
  };
  return { name, title: steady.title, metrics, measure };
}

/** The reader runs in this process, because the load generator is busy with its own side of the handshakes. */
async function storm({ securePort, stores, load, clients }: Round): Promise<number[]> {
  const tls = { ca: stores.trustStore, keyStore: Buffer.from(stores.keyStore) };
  await using reader = await connect(`127.0.0.1:${securePort}`, { tls });
  const delays = new LatencyHistogram();
  let hasEnded = false;
  const read = async (): Promise<void> => {
    while (!hasEnded) {
      const sentAt = performance.now();
      await reader.get("/");
      delays.record((performance.now() - sentAt) * 1000);
      await wait(2);
    }
  };
  const connected = load.run({ kind: "storm", port: securePort, clients }).finally(() => {
    hasEnded = true;
  });
  const [{ seconds, attempts }] = await Promise.all([connected as Promise<StormResult>, read()]);
  return [delays.maxUs / 1000, delays.percentileUs(0.99) / 1000, seconds, attempts / clients];
}

const ALL: readonly TlsWorkload[] = [
  ...["get-50x1", "get-8x32", "set-50x1", "set-8x32", "connect"].map(onBothPorts),
  {
    name: "storm",
    title: "reads of a connected client while many TLS clients connect at once",
    metrics: [
      { name: "longest read", unit: "ms", better: "lower" },
      { name: "read p99", unit: "ms", better: "lower" },
      { name: "all connected", unit: "s", better: "lower" },
      { name: "attempts", unit: "per client", better: "lower" },
    ],
    measure: storm,
  },
];

async function run(context: BenchContext, { metrics, measure }: TlsWorkload): Promise<Measured> {
  const { options, load } = context;
  const shares = [0];
  const serverOf = (name: SubjectName) => context.keep(name, () => startSecure(name, context));
  const round = async (name: SubjectName, seconds: number, clients: number): Promise<number[]> => {
    const server = await serverOf(name);
    const figures = await measure({
      ...server,
      load,
      seconds,
      clients,
      loadUsed: (share) => shares.push(share),
    });
    await server.subject.settle();
    return figures;
  };
  let isCold = false;
  for (const name of options.subjects) {
    const warmupRound = (ms: number) => round(name, ms / 1000, Math.min(options.clients, WARMUP_CLIENTS));
    if (!(await warmUp((await serverOf(name)).subject.pids, options.warmup, warmupRound))) isCold = true;
  }
  const figures = await inTurns(options.subjects, options.rounds, (name) =>
    round(name, options.seconds, options.clients),
  );
  return { metrics, figures, isCold, loadCpuShare: Math.max(...shares) };
}

/** The workloads of `npm run bench -- tls`. */
export const TLS_WORKLOADS: readonly Workload[] = ALL.map((workload) => ({
  ...workload,
  fixture: "tls",
  run: (context) => run(context, workload),
}));
