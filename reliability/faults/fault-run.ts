import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { OperationRecorder } from "../../sim/objects/operation-recorder.ts";
import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import { findingsByCheck } from "../../test/support/consistency/consistency-checker.ts";
import { RecordedWorkload } from "../../test/support/consistency/recorded-workload.ts";
import { gatherEvidence } from "../../test/support/ensemble/ensemble-verdict.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import { useObjects } from "../linearizability/object-clients.ts";
import { saveJson } from "../reports/files.ts";
import { faultContextOf, type InjectableFault } from "./faults.ts";
import { HerdThread } from "./herd-thread.ts";
import { probe } from "./probe.ts";
import type { FaultRunOptions, Recording } from "./recording.ts";
import type { Testbed } from "./testbed.ts";

const STALL_MS = 500;
const SERVICE_DEADLINE_MS = 60_000;

/** Applies one fault after another to an ensemble under load, and stores what happened in a folder. */
export class FaultRun {
  readonly #testbed: Testbed;
  readonly #folder: string;
  readonly #recording: Recording;
  readonly #rng: Rng;
  readonly #objects = new OperationRecorder();
  readonly #herd: HerdThread;
  readonly #ending = new AbortController();
  #startMs = 0;

  constructor(testbed: Testbed, options: FaultRunOptions, folder: string) {
    this.#testbed = testbed;
    this.#folder = folder;
    this.#rng = createPrng(options.seed);
    this.#herd = new HerdThread({ servers: testbed.ensemble.connectString, clients: options.clients });
    const network = testbed.namespaces === undefined ? "proxies" : "namespaces";
    const findings = { recovery: [], effects: [], crashes: [] };
    this.#recording = {
      options,
      network,
      faults: [],
      acknowledgedAtMs: [],
      herdAcknowledgedAtMs: [],
      stalls: [],
      findings,
      durationMs: 0,
      writes: {},
    };
  }

  /** Stores the histories and the servers' logs even if the run aborts. */
  async run(faults: readonly InjectableFault[]): Promise<void> {
    try {
      await this.#testbed.heal();
      await this.#underLoad(faults);
    } catch (error) {
      this.#recording.findings.recovery!.push(`the run was aborted: ${error}`);
    } finally {
      saveJson(this.#folder, "run", this.#recording);
      saveJson(this.#folder, "objects", [...this.#objects.operations]);
      for (const member of this.#testbed.ensemble.members)
        writeFileSync(join(this.#folder, `server-${member.sid}.log`), member.log());
      await this.#testbed.dispose();
    }
  }

  async #underLoad(faults: readonly InjectableFault[]): Promise<void> {
    const { ensemble } = this.#testbed;
    const { beatMs: intervalMs, seed } = this.#recording.options;
    const servers = ensemble.members.map(({ address }) => address);
    await this.#herd.join();
    const workload = await RecordedWorkload.start({
      servers,
      depth: 1,
      pauseMs: intervalMs,
      sessionTimeoutMs: 15_000,
      seed,
    });
    await workload.sessions[0]!.client.create("/probe");
    this.#startMs = performance.now();
    const load = this.#load(servers);
    try {
      for (const fault of this.#schedule(faults)) {
        await this.#apply(fault);
        while (workload.sessions.length - workload.expired.length < servers.length)
          await workload.addSession();
      }
    } finally {
      this.#recording.durationMs = this.#now();
      this.#ending.abort();
      await Promise.all([load, workload.stop()]);
      this.#recording.herdAcknowledgedAtMs = await this.#herd.stopWriting();
      saveJson(this.#folder, "history", workload.history);
      this.#recording.writes = workload.history.totals;
    }
    await this.#check(workload);
  }

  #load(servers: readonly string[]): Promise<unknown> {
    const { signal } = this.#ending;
    const { beatMs: intervalMs, seed } = this.#recording.options;
    const count = (): void => void this.#recording.acknowledgedAtMs.push(this.#now());
    const rng = createPrng(seed);
    this.#herd.startWriting();
    return Promise.all([
      useObjects({ servers, recorder: this.#objects, rng, reads: "fenced", intervalMs, signal }),
      ...servers.map((server) => probe(server, intervalMs, signal, count)),
      this.#watchForStalls(),
    ]);
  }

  /** Yields rounds of all faults, each round in a new random order. */
  *#schedule(faults: readonly InjectableFault[]): Generator<InjectableFault> {
    for (let round = 0; ; round++) {
      for (const left = [...faults]; left.length > 0;) {
        if (round > 0 && this.#now() > this.#recording.options.minutes * 60_000) return;
        yield left.splice(this.#rng.below(left.length), 1)[0]!;
      }
    }
  }

  async #apply({ kind, name, ends, inject }: InjectableFault): Promise<void> {
    const testbed = this.#testbed;
    const { findings, faults } = this.#recording;
    const faultContext = await faultContextOf(testbed, this.#rng);
    const fromMs = this.#now();
    const label = `${Math.round(fromMs / 1000)} s, ${name}`;
    console.log(`${label} (leader ${faultContext.leader.sid}, follower ${faultContext.follower.sid})`);
    try {
      await inject(faultContext);
    } catch (error) {
      findings.effects!.push(`${label}: ${error}`);
    }
    await this.#hold(label, ends && faultContext[ends]);
    await testbed.heal();
    faults.push({ kind, name, fromMs, toMs: this.#now() });
    await this.#hold(`after ${label}`);
    saveJson(this.#folder, "run", this.#recording);
  }

  /** Waits. Every fault leaves a majority, so a write must then succeed, and only `victim` may have exited. */
  async #hold(label: string, victim?: ServerProcess): Promise<void> {
    const { acknowledgedAtMs, findings, options } = this.#recording;
    await sleep(options.holdMs);
    const before = acknowledgedAtMs.length;
    const deadlineMs = SERVICE_DEADLINE_MS + options.beatMs;
    await until("a write succeeds", () => acknowledgedAtMs.length > before, deadlineMs).catch((error) =>
      findings.recovery!.push(`${label}: ${error}`),
    );
    for (const member of this.#testbed.ensemble.members) {
      if (!member.isRunning && member !== victim)
        findings.crashes!.push(`${label}: server ${member.sid} has ended`);
    }
  }

  async #check(workload: RecordedWorkload): Promise<void> {
    const { findings } = this.#recording;
    // An empty history would pass every check of it.
    if (workload.history.totals.acknowledged === 0)
      findings.recovery!.push("no write of the mixed load succeeded");
    findings.herd = await this.#herd.leave();
    const { evidence, mismatches } = await gatherEvidence(this.#testbed.ensemble, workload);
    saveJson(
      this.#folder,
      "trees",
      [...evidence.trees].map(([sid, tree]) => ({ sid, znodes: [...tree.values()] })),
    );
    await workload.close();
    Object.assign(findings, findingsByCheck(evidence), { digests: mismatches });
  }

  async #watchForStalls(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      const fromMs = this.#now();
      await sleep(100);
      if (this.#now() - fromMs > STALL_MS) this.#recording.stalls.push({ fromMs, toMs: this.#now() });
    }
  }

  #now(): number {
    return Math.round(performance.now() - this.#startMs);
  }
}
