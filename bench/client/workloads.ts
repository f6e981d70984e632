import { processMemory } from "../../test/support/processes/proc.ts";
import type { BenchContext } from "../bench-context.ts";
import { inTurns, warmUp } from "../rounds.ts";
import { CPU_COST, type Measured, RATE, RESIDENT, type Workload } from "../workloads.ts";
import { ClientProcess, LIBRARIES, type LibraryName, LOCKS } from "./client-process.ts";

const PIPELINE = 100;
const FIXED_CALLS = 20_000;
const SERVER_NAMES = { apache: "Apache", baseline: "the baseline", menagerie: "Menagerie" };
/** A JIT compiler counts calls, not seconds. It needs about this many before it has optimized their code. */
const WARM_CALLS = 15_000;
/** A snapshot caused by one library's writes would be written while the next library is measured. */
const SERVER = { servers: 1, settings: { snapCount: 100_000_000 } };
const NO_LIMIT_MS = 600_000;
const MEMORY_ROUNDS_MAX = 3;

/** Prefer our server, because it completes a fixed number of calls sooner. */
async function fastestPort(context: BenchContext): Promise<number> {
  return (await context.cluster(context.options.subjects.at(-1)!, SERVER)).port;
}

/** One client process is used for both servers, so it is equally warm for both. */
function clientOf(context: BenchContext, library: LibraryName): Promise<ClientProcess> {
  return context.keep(`client ${library}`, async () => {
    const client = new ClientProcess(context, library);
    // A second connection can make a compiler discard code, so both are opened before the warm-up.
    for (const server of context.options.subjects)
      await client.measure((await context.cluster(server, SERVER)).port, "get", 1, NO_LIMIT_MS, 1);
    // Pipelined calls share socket reads and writes, so only sequential calls warm up that code.
    await client.measure(await fastestPort(context), "get", 1, NO_LIMIT_MS, WARM_CALLS);
    return client;
  });
}

/** Warms up one library for a workload. Returns false if a JVM is still compiling. */
async function warm(
  context: BenchContext,
  library: LibraryName,
  operation: string,
  inFlight: number,
): Promise<boolean> {
  const { subjects, warmup } = context.options;
  const client = await clientOf(context, library);
  // The Java client goes first, and warms up both servers for the others.
  const isJava = library === "apache";
  let isWarm = true;
  for (const server of subjects.toReversed()) {
    const { port, pids } = await context.cluster(server, SERVER);
    // This many sequential writes would take too long.
    if (inFlight === 1 && (isJava || server === subjects.at(-1)))
      await client.measure(port, operation, LOCKS, NO_LIMIT_MS, WARM_CALLS);
    const load = (ms: number) => client.measure(port, operation, inFlight, ms);
    // The libraries use different opcodes, so Apache's server may have to compile again for each.
    if (!(await warmUp(isJava ? [client.pid, ...pids] : pids, warmup, load))) isWarm = false;
  }
  return isWarm;
}

async function measureCalls(context: BenchContext, operation: string, inFlight: number): Promise<Measured> {
  const { subjects, rounds, seconds, ceiling } = context.options;
  const libraries: readonly LibraryName[] = ceiling ? [...LIBRARIES, "ceiling"] : LIBRARIES;
  let isCold = false;
  for (const library of libraries) if (!(await warm(context, library, operation, inFlight))) isCold = true;
  const figures = await inTurns(libraries, rounds, async (library) => {
    const client = await clientOf(context, library);
    const round: number[] = [];
    for (const server of subjects) {
      const { port } = await context.cluster(server, SERVER);
      round.push(...(await client.measure(port, operation, inFlight, seconds * 1000)));
    }
    return round;
  });
  const metrics = subjects.flatMap((server) =>
    [RATE, CPU_COST].map((metric) => ({ ...metric, name: `on ${SERVER_NAMES[server]}: ${metric.name}` })),
  );
  return { metrics, figures, isCold };
}

/** Every library makes the same number of calls. Otherwise a faster one would be measured after more work. */
async function measureMemory(context: BenchContext): Promise<Measured> {
  const port = await fastestPort(context);
  const figures = await inTurns(
    LIBRARIES,
    Math.min(context.options.rounds, MEMORY_ROUNDS_MAX),
    async (library) => {
      await using client = new ClientProcess(context, library);
      for (const operation of ["get", "list"])
        await client.measure(port, operation, PIPELINE, NO_LIMIT_MS, FIXED_CALLS);
      return [processMemory(client.pid).rssBytes / 1024 ** 2];
    },
  );
  return { metrics: [RESIDENT], figures };
}

function calls(title: string, operation: string, inFlight: number): Workload {
  return {
    name: title.replace(" ", "-"),
    title,
    fixture: "clients",
    run: (context) => measureCalls(context, operation, inFlight),
  };
}

const bothWays = (operation: string): Workload[] => [
  calls(`${operation} sequential`, operation, 1),
  calls(`${operation} pipelined`, operation, PIPELINE),
];

/** The workloads of `npm run bench -- client`. Creates come last, because they leave a large tree behind. */
export const CLIENT_WORKLOADS: readonly Workload[] = [
  { name: "memory", title: "after 40,000 reads", fixture: "clients", run: measureMemory },
  ...["get", "list", "set"].flatMap(bothWays),
  { ...calls("lock", "lock", 1), title: "lock taken and released" },
  ...bothWays("create"),
];
