import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { freePort } from "../../test/support/free-port.ts";
import { fourLetterWord } from "../../test/support/servers/apache.ts";
import type { BenchContext } from "../bench-context.ts";
import { forEachIndex } from "../load/for-each-index.ts";
import { fillInMultis, verifyTree } from "../load/populate.ts";
import { SetupClient } from "../load/setup-client.ts";
import { setTemplate } from "../load/templates.ts";
import type { SubjectName } from "../options.ts";
import { processCpuSeconds } from "../proc.ts";
import { counted } from "../report.ts";
import { inTurns, shown } from "../rounds.ts";
import { awaitHandshake } from "../servers/ready-probe.ts";
import { ServerProcess } from "../servers/server-process.ts";
import { sideOf } from "../servers/sides.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";

/** The large tree has this many times the znodes of `--znodes`. */
const FACTOR = 20;
/** After this many txns every server has begun a snapshot. The multis of the fill stay below half of it. */
const SNAP_COUNT = 50_000;
const TIMEOUT_MS = 600_000;
const STEPS = ["fill", "snapshot", "restart", "follower sync"];

/** One server that is first standalone and then a member. */
class ScaleServer implements AsyncDisposable {
  readonly port: number;
  readonly process: ServerProcess;
  readonly #directory: string;

  private constructor(port: number, directory: string, command: readonly string[]) {
    this.port = port;
    this.#directory = directory;
    this.process = new ServerProcess([...command, join(directory, "zoo.cfg")], directory);
  }

  static async create(
    { options, scratch }: BenchContext,
    name: SubjectName,
    sid: number,
  ): Promise<ScaleServer> {
    const directory = join(scratch, `scale-${sid}`);
    mkdirSync(join(directory, "data"), { recursive: true });
    writeFileSync(join(directory, "data/myid"), `${sid}\n`);
    return new ScaleServer(
      await freePort(),
      directory,
      (await sideOf(name, options, { servers: 1, znodes: options.znodes * FACTOR })).command,
    );
  }

  /** Starts it with the limits of the sample configuration, so that a sync has to work with the usual `initLimit`. */
  start(lines: readonly string[] = []): void {
    const settings = [
      "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n4lw.commands.whitelist=mntr",
      `dataDir=${join(this.#directory, "data")}\nclientPortAddress=127.0.0.1\nclientPort=${this.port}`,
      `snapCount=${SNAP_COUNT}\nsnapSizeLimitInKb=1000000000`,
    ];
    writeFileSync(join(this.#directory, "zoo.cfg"), `${[...settings, ...lines].join("\n")}\n`);
    this.process.start();
  }

  async serving(): Promise<void> {
    await awaitHandshake(this.port, () => this.process.isRunning);
  }

  /** Waits until a summary of `mntr` has a value, and returns its last maximum. */
  async awaitMs(summary: string): Promise<number> {
    for (const end = performance.now() + TIMEOUT_MS; performance.now() < end && this.process.isRunning; ) {
      const text = await fourLetterWord(this.port, "mntr").catch(() => "");
      const ms = Number(new RegExp(`^zk_max_${summary}\\t(\\d+)`, "m").exec(text)?.[1]);
      if (ms > 0) return ms;
      await wait(200);
    }
    throw new Error(`no ${summary}:\n${this.process.describe()}`);
  }

  get cpuSeconds(): number {
    return processCpuSeconds(this.process.pid);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.process.discard();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

async function causeSnapshot(port: number): Promise<void> {
  const client = await SetupClient.connect(port);
  await forEachIndex(SNAP_COUNT, 256, () => client.demand(setTemplate("/tree", 0, 4).frame, "set /tree"));
  await client.close();
}

/** Returns, for each znode: the µs of each step, the µs of CPU time of the fill and the restart, and the peak bytes. */
async function lifeOf(context: BenchContext, name: SubjectName, znodes: number): Promise<number[]> {
  await using first = await ScaleServer.create(context, name, 1);
  await using second = await ScaleServer.create(context, name, 2);
  first.start();
  await first.serving();
  const ms = [await timed(() => fillInMultis(first.port, znodes))];
  const cpuSeconds = [first.cpuSeconds];
  await causeSnapshot(first.port);
  ms.push(await first.awaitMs("snapshottime"));
  const peaks = [first.process.memory().peakRssBytes];
  await first.process.stop();

  const lines: string[] = [];
  for (const sid of [1, 2]) lines.push(`server.${sid}=127.0.0.1:${await freePort()}:${await freePort()}`);
  first.start(lines);
  // A member answers four-letter words as soon as it has loaded its data.
  const isLoaded = () => fourLetterWord(first.port, "mntr").then(Boolean, () => !first.process.isRunning);
  ms.push(
    await timed(async () => {
      while (!(await isLoaded())) await wait(20);
    }),
  );
  cpuSeconds.push(first.cpuSeconds);
  second.start(lines);
  ms.push(await second.awaitMs("follower_sync_time"));
  await verifyTree({ kind: "verifyTree", port: second.port, znodes });
  peaks.push(...[first, second].map(({ process }) => process.memory().peakRssBytes));
  const totals = [
    ...ms.map((each) => each * 1e3),
    ...cpuSeconds.map((each) => each * 1e6),
    Math.max(...peaks),
  ];
  return shown(
    `${counted(znodes)} znodes`,
    totals.map((total) => total / znodes),
  );
}

async function scale(context: BenchContext): Promise<Measured> {
  const { subjects, znodes } = context.options;
  const figures = await inTurns(subjects, 1, async (name) => {
    const small = await lifeOf(context, name, znodes);
    const large = await lifeOf(context, name, znodes * FACTOR);
    return [...large, ...large.map((each, at) => each / small[at]!)];
  });
  const costs = [...STEPS, "fill CPU", "restart CPU"].map((step) => cost(step, "µs/znode"));
  costs.push(cost("peak RSS", "B/znode"));
  const growths = costs.map(({ name }) => cost(`${name} growth`, "×"));
  const title = `${counted(znodes * FACTOR)} znodes of 100 B, and the cost of one against ${counted(znodes)}`;
  return { title, metrics: [...costs, ...growths], figures };
}

/** Fills, snapshots, restarts and copies a large tree. It needs about 9 GiB, so it runs only when it is named. */
export const SCALE_WORKLOADS: readonly Workload[] = [
  { name: "life", title: "a very large tree", run: scale },
];
