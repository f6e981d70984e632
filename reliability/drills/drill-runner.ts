import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, copyFileSync, existsSync, mkdirSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { NO_EXTRA_CAS } from "../../test/support/environment.ts";
import createClassArchives from "../../test/support/servers/class-archives.ts";
import { compileBadMachine } from "../faults/bad-machine.ts";
import { canIsolate, isolatingLauncher } from "../faults/namespaces.ts";
import { loadJson, saveJson } from "../reports/files.ts";
import type { Drill } from "./drill.ts";
import { BASELINE, buildProduct, productOf } from "./products.ts";
import { compareOutcomes, type DrillVerdict } from "./results/compare.ts";
import { type DrillOutcome, FLAWLESS } from "./results/outcome.ts";
import type { DrillComparison } from "./results/table.ts";
import { runDrill } from "./run-drill.ts";
import { type DrillSetup, dataTimeMs } from "./setup.ts";
import type { RunSettings } from "./site/site.ts";

/** The first argument of a process that performs one run. The second is the run's directory. */
export const RUN_FLAG = "--perform-run";
const RUN_TIMEOUT_MS = 900_000;
/** How often a drill may pass over its data. */
const DATA_PASSES = 5;

export interface RunnerOptions {
  readonly subject: string;
  readonly out: string;
  readonly deadlineMs: number;
  readonly flushMs: number;
  readonly toleranceMs: number;
  readonly namespaces: boolean;
}

/** Runs drills, each in a process and namespaces of its own, so that several can run side by side. */
export class DrillRunner {
  readonly #options: RunnerOptions;
  readonly #launcher: readonly string[];
  readonly #cache: string;
  /** A copy of this program, because another command may rebuild the original during a long search. */
  readonly #program = `${process.argv[1]}.${process.pid}.mjs`;

  private constructor(options: RunnerOptions) {
    this.#options = options;
    this.#launcher =
      options.namespaces && canIsolate() ? isolatingLauncher() : ["setpriv", "--pdeathsig", "KILL"];
    mkdirSync(options.out, { recursive: true });
    this.#cache = resolve(mkdtempSync(join(options.out, "cache-")));
    copyFileSync(process.argv[1]!, this.#program);
    process.once("exit", () => {
      for (const path of [this.#cache, this.#program]) rmSync(path, { recursive: true, force: true });
    });
    compileBadMachine(this.#cache);
  }

  static async create(options: RunnerOptions, releases: readonly string[]): Promise<DrillRunner> {
    for (const product of [options.subject, ...releases]) buildProduct(product);
    productOf(options.subject);
    await createClassArchives();
    return new DrillRunner(options);
  }

  judge(ours: DrillOutcome, apache: DrillOutcome): DrillVerdict {
    return compareOutcomes(ours, apache, this.#options.toleranceMs);
  }

  /** Runs a drill once on both products, usually at the same time, so that other work slows both alike. */
  async compare(drill: Drill): Promise<DrillComparison> {
    const { name, isCpuBound } = drill;
    const apacheRun = this.run(name, name, "apache", drill);
    if (isCpuBound) await apacheRun;
    const [ours, apache] = await Promise.all([this.run(name, name, "menagerie", drill), apacheRun]);
    return { name, ours, apache, ...this.judge(ours, apache) };
  }

  /**
   * Runs a drill on one product. The new process finds the drill by `source`. The run's timeline and the servers' logs
   * remain in a directory below `name`.
   */
  async run(
    name: string,
    source: unknown,
    side: "menagerie" | "apache",
    setup: DrillSetup = {},
  ): Promise<DrillOutcome> {
    const { out, subject, deadlineMs, flushMs } = this.#options;
    const directory = resolve(out, name, side);
    rmSync(directory, { recursive: true, force: true });
    const settings: RunSettings = {
      subject: side === "apache" ? BASELINE : subject,
      directory,
      cache: this.#cache,
      deadlineMs,
      flushMs,
    };
    saveJson(directory, "request", { source, settings });
    const timeline = join(directory, "timeline.log");
    const output = openSync(timeline, "a");
    const [program, ...args] = [...this.#launcher, process.execPath, this.#program, RUN_FLAG, directory];
    const child = spawn(program!, args, {
      stdio: ["ignore", output, output],
      env: { ...process.env, ...NO_EXTRA_CAS },
      // Linux shares the CPU equally among sessions. Within one session, the JVM's many threads would take most of it.
      detached: true,
      timeout: RUN_TIMEOUT_MS + DATA_PASSES * dataTimeMs(setup),
      killSignal: "SIGKILL",
    });
    closeSync(output);
    await once(child, "exit");
    return existsSync(join(directory, "outcome.json")) ? loadJson(directory, "outcome") : aborted(timeline);
  }
}

/** The other end of {@link DrillRunner.run}. */
export async function performRun<Source>(
  directory: string,
  find: (source: Source) => Promise<Drill>,
): Promise<never> {
  const { source, settings } = loadJson<{ source: Source; settings: RunSettings }>(directory, "request");
  saveJson(directory, "outcome", await runDrill(await find(source), settings));
  process.exit(0);
}

function aborted(timeline: string): DrillOutcome {
  return { ...FLAWLESS, error: `the run ended without a result; see ${timeline}` };
}
