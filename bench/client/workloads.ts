import type { SubjectName } from "../options.ts";
import { processMemory } from "../proc.ts";
import { inTurns, warmUp } from "../rounds.ts";
import type { Stage } from "../stage.ts";
import { CPU_COST, type Measured, RATE, RESIDENT, type Workload } from "../workloads.ts";
import { ClientProcess, LIBRARIES, type LibraryName } from "./client-process.ts";

const PIPELINE = 100;
const FIXED_CALLS = 20_000;
const SERVER_NAMES = { apache: "Apache", menagerie: "Menagerie" };

async function clientOf(stage: Stage, library: LibraryName, server: SubjectName): Promise<ClientProcess> {
  const { port } = await stage.cluster(server, { servers: 1 });
  return stage.keep(`${library} on ${server}`, () => ClientProcess.start(stage, library, port));
}

async function measureCalls(stage: Stage, operation: string, inFlight: number): Promise<Measured> {
  const { subjects, rounds, seconds, warmup } = stage.options;
  let isCold = false;
  for (const server of subjects) {
    const { pids } = await stage.cluster(server, { servers: 1 });
    for (const library of LIBRARIES) {
      const client = await clientOf(stage, library, server);
      // The Java client goes first, and warms up the server for the others.
      const watched = library === "apache" ? [client.pid, ...pids] : [];
      // Only a JVM repeats its warm-up, so the others get a longer one.
      const warmupSeconds = library === "apache" ? warmup : 2 * warmup;
      if (!(await warmUp(watched, warmupSeconds, (ms) => client.measure(operation, inFlight, ms))))
        isCold = true;
    }
  }
  const figures = await inTurns(LIBRARIES, rounds, async (library) => {
    const round: number[] = [];
    for (const server of subjects) {
      const client = await clientOf(stage, library, server);
      round.push(...(await client.measure(operation, inFlight, seconds * 1000)));
    }
    return round;
  });
  const metrics = subjects.flatMap((server) =>
    [RATE, CPU_COST].map((metric) => ({ ...metric, name: `on ${SERVER_NAMES[server]}: ${metric.name}` })),
  );
  return { metrics, figures, isCold };
}

/** Every library makes the same number of calls. Otherwise a faster one would be measured after more work. */
async function measureMemory(stage: Stage): Promise<Measured> {
  const figures = await inTurns(LIBRARIES, 1, async (library) => {
    const client = await clientOf(stage, library, stage.options.subjects.at(-1)!);
    for (const operation of ["get", "list"]) await client.measure(operation, PIPELINE, 600_000, FIXED_CALLS);
    return [processMemory(client.pid).rssBytes / 1024 ** 2];
  });
  return { metrics: [RESIDENT], figures };
}

function calls(title: string, operation: string, inFlight: number): Workload {
  return {
    name: title.replace(" ", "-"),
    title,
    scene: "clients",
    run: (stage) => measureCalls(stage, operation, inFlight),
  };
}

const bothWays = (operation: string): Workload[] => [
  calls(`${operation} sequential`, operation, 1),
  calls(`${operation} pipelined`, operation, PIPELINE),
];

/** The workloads of `npm run bench -- client`. Creates come last, because they leave a large tree behind. */
export const CLIENT_WORKLOADS: readonly Workload[] = [
  { name: "memory", title: "after 40,000 reads", scene: "clients", run: measureMemory },
  ...["get", "list", "set"].flatMap(bothWays),
  { ...calls("lock", "lock", 1), title: "lock taken and released" },
  ...bothWays("create"),
];
