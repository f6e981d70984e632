import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { Rng } from "../../src/base/ports.ts";
import { RecordedWorkload } from "../../test/support/consistency/recorded-workload.ts";
import { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import { type Cut, Machine } from "./machine.ts";

/** The power fails after this time even if the awaited step has not come. */
const STEP_DEADLINE_MS = 20_000;
const SERVING_DEADLINE_MS = 120_000;
const WRITES_BETWEEN_CUTS = 50;

/** The power fails at a random one of the next steps on these paths of one machine's disk. */
export interface Trigger {
  readonly machine: Machine;
  readonly paths: RegExp;
  readonly stepsMax: number;
}

export interface PowerOptions {
  readonly rng: Rng;
  readonly out: string;
  readonly forceSync: "yes" | "no";
  /** The shares of unflushed edits that survive, which the cuts use in turn. */
  readonly survivals: readonly number[];
}

/** Three machines under a recorded load. */
export class PowerRun implements AsyncDisposable {
  readonly ensemble: EnsembleProcesses;
  readonly machines: readonly Machine[];
  readonly cuts: Cut[] = [];
  readonly #options: PowerOptions;
  workload!: RecordedWorkload;

  private constructor(ensemble: EnsembleProcesses, options: PowerOptions) {
    this.ensemble = ensemble;
    this.#options = options;
    this.machines = ensemble.members.map(
      (server) => new Machine(server, resolve(options.out, `sync-${options.forceSync}-${server.sid}.log`)),
    );
  }

  static async create(options: PowerOptions): Promise<PowerRun> {
    const { forceSync } = options;
    const ensemble = await EnsembleProcesses.create({
      members: ["menagerie", "menagerie", "menagerie"],
      membership: "dynamic",
      // A snapshot is flushed in any case, so the control must not write one.
      config: {
        forceSync,
        snapCount: forceSync === "yes" ? 100 : 1e6,
        preAllocSize: 64,
        tickTime: 1000,
        skipACL: "yes",
      },
    });
    return new PowerRun(ensemble, options);
  }

  async start(): Promise<void> {
    await this.serve(this.machines);
    const servers = this.ensemble.members.map(({ address }) => address);
    this.workload = await RecordedWorkload.start({ servers, pauseMs: 30, sessionTimeoutMs: 60_000 });
    await this.recover();
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.#options.rng.uint32() % choices.length]!;
  }

  without(machine: Machine): Machine[] {
    return this.machines.filter((other) => other !== machine);
  }

  async leader(): Promise<Machine> {
    const leader = await this.ensemble.leader();
    return this.machines.find(({ server }) => server === leader)!;
  }

  async switchOn(machines: readonly Machine[]): Promise<void> {
    await Promise.all(machines.map((machine) => machine.switchOn(this.#options.rng.uint32())));
  }

  /** Switches these machines on, and resolves when they serve. */
  async serve(machines: readonly Machine[]): Promise<void> {
    await this.switchOn(machines);
    await this.ensemble.awaitServing(
      machines.map(({ server }) => server.sid),
      SERVING_DEADLINE_MS,
    );
  }

  /** Like {@link serve}, and waits for new writes. */
  async recover(machines = this.machines): Promise<void> {
    await this.serve(machines);
    await this.workload.acknowledged(WRITES_BETWEEN_CUTS, SERVING_DEADLINE_MS);
  }

  /** Cuts the power of these machines, which must include that of the trigger. */
  async cut(machines: readonly Machine[], { machine, paths, stepsMax }: Trigger): Promise<void> {
    const { survivals } = this.#options;
    const survival = survivals[this.cuts.length % survivals.length]!;
    const steps = 1 + (this.#options.rng.uint32() % stepsMax);
    const first = machine.cut({ steps, paths: paths.source, survival });
    await Promise.race([first, delay(STEP_DEADLINE_MS)]);
    const cuts = await Promise.all(machines.map((each) => each.cut({ steps: 0, survival })));
    await Promise.all(machines.map((each) => each.switchOff()));
    const { step } = await first;
    const lostEdits = cuts.reduce((sum, cut) => sum + cut.lostEdits, 0);
    this.cuts.push({ step, lostEdits });
    const sids = machines.map(({ server }) => server.sid);
    console.log(
      `  cut ${sids} at ${step ?? "the deadline"} on ${machine.server.sid}; ${lostEdits} edits lost`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.machines.map((machine) => machine.switchOff()));
    await this.ensemble.dispose();
  }
}
