import { createHash } from "node:crypto";
import { ScriptedCluster, type ScriptedClusterOptions } from "../damage/scripted-cluster.ts";
import { DATA_DIRECTORY } from "../observe/durable-view.ts";
import type { Checker } from "../observe/observation.ts";
import { CONFIG_FILE } from "../virtual/virtual-config.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { type OperatorStep, parseCase, SCHEDULES } from "./cases.ts";
import { buildDisk } from "./disk-states.ts";
import type { Phase, RecoveryObservations, Service, StartingDisk } from "./observations.ts";
import { findFailures, type RuleFailure } from "./rules.ts";
import { dataOf, filesOf, isWrite, recordTimeline } from "./timeline.ts";

/** Four times initLimit, so that every timeout after which a server might give up has passed. */
const PHASE_MS = 8_000;
/** A phase ends early once all running members have served the same writes for this long. */
const STABLE_MS = 600;
const SAMPLE_MS = 50;
const WRITE_MS = 2_000;
const SERVER_ORDERS = ["123", "132", "213", "231", "312", "321"];

export interface RecoveryResult {
  readonly observations: RecoveryObservations;
  readonly failures: readonly RuleFailure[];
}

/** Runs one case. The seed chooses the timing, and which server gets which disk. */
export async function runRecoveryCase(
  name: string,
  options: ScriptedClusterOptions,
): Promise<RecoveryResult> {
  const { states, schedule } = parseCase(name);
  const timeline = await recordTimeline();
  const seed = createHash("sha256").update(`${options.seed} ${name}`).digest().readUIntBE(0, 3);
  const sids = [...SERVER_ORDERS[seed % SERVER_ORDERS.length]!].map(Number);
  const messages = new Messages();
  // The usual checkers assume that no disk forgets what it has acknowledged.
  return await ScriptedCluster.run({ ...options, seed, checkers: [messages] }, async (cluster) => {
    const disks: StartingDisk[] = [];
    const members = sids.map((sid) => cluster.members[sid - 1]!);
    for (const [at, member] of members.entries()) {
      const { files, disk } = buildDisk(states[at]!, timeline, (seed >> (8 + at)) % 2 === 1);
      disks[member.sid - 1] = disk;
      for (const [file, bytes] of files) member.disk.put(DATA_DIRECTORY + file, bytes);
      if (disk.condition === "non-voting")
        member.configure(`db.autocreate=false\n${Buffer.from(member.disk.get(CONFIG_FILE)!)}`);
      options.write?.(`server ${member.sid} is ${states[at]}: ${disk.records.filter(isWrite).join(" ")}`);
    }
    const operator = new Operator(
      cluster,
      members,
      messages,
      timeline.txns.map(({ id }) => id).filter(isWrite),
    );
    const phases: Phase[] = [];
    for (const step of SCHEDULES[schedule]) {
      options.write?.(`=== phase ${phases.length + 1}: ${JSON.stringify(step)}`);
      phases.push(await operator.perform(step));
    }
    const observations = { txns: timeline.txns.map(({ id, epoch }) => ({ id, epoch })), disks, phases };
    const faults = messages.faults.slice(0, 1).map((detail) => ({
      rule: "alive",
      phase: phases.length,
      kind: "a server exits, takes no write, or damages its own files",
      detail,
    }));
    return { observations, failures: [...findFailures(observations), ...faults] };
  });
}

/** Collects the servers' log messages for the operator. */
class Messages implements Checker {
  readonly name = "messages";
  readonly kinds = ["logLine", "started", "failed", "refused"] as const;
  /** The servers that have logged the recovery command since their last start. */
  readonly serversThatLoggedFix = new Set<number>();
  /** The servers that have served, so that their files must be complete at any later start. */
  readonly recovered = new Set<number>();
  readonly faults: string[] = [];

  see: Checker["see"] = (seen) => {
    if (seen.kind === "started") this.serversThatLoggedFix.delete(seen.server);
    if (seen.kind === "failed" || seen.kind === "refused")
      this.faults.push(`server ${seen.server}: ${seen.reason}`);
    if (seen.kind === "logLine" && seen.level !== "info" && seen.message.includes("menagerie recover"))
      this.serversThatLoggedFix.add(seen.server);
    if (
      seen.kind === "logLine" &&
      this.recovered.has(seen.server) &&
      seen.message.includes("server is damaged")
    )
      this.faults.push(`server ${seen.server} has served, and now says that ${seen.message}`);
    return undefined;
  };
}

/** Performs the steps of a schedule, and records what a client sees and what the disks contain. */
class Operator {
  readonly #cluster: ScriptedCluster;
  readonly #members: readonly VirtualMember[];
  readonly #messages: Messages;
  readonly #oldWrites: readonly string[];
  readonly #newWrites: string[] = [];
  #running: VirtualMember[] = [];
  #attempts = 0;

  constructor(
    cluster: ScriptedCluster,
    members: readonly VirtualMember[],
    messages: Messages,
    oldWrites: readonly string[],
  ) {
    this.#cluster = cluster;
    this.#members = members;
    this.#messages = messages;
    this.#oldWrites = oldWrites;
  }

  async perform(step: OperatorStep): Promise<Phase> {
    if (step === "write-and-restart") {
      await this.#write();
      for (const member of this.#running) member.kill();
    } else {
      const stopped = step.stop === undefined ? undefined : this.#members[step.stop];
      stopped?.kill();
      const staying = this.#running.filter((member) => member !== stopped);
      this.#running = [...staying, ...step.start.map((at) => this.#members[at]!)];
    }
    const servingBefore = this.#services().map(({ server }) => server);
    for (const member of this.#running) if (!member.isOn) member.start();
    const services = await this.#watch();
    for (const { server } of services) this.#messages.recovered.add(server);
    return {
      running: this.#running.map(({ sid }) => sid),
      servingBefore,
      newWrites: [...this.#newWrites],
      services,
      final: this.#services(),
      stored: this.#stored(),
      namesFix: this.#messages.serversThatLoggedFix.size > 0,
    };
  }

  get #writes(): string[] {
    return [...this.#oldWrites, ...this.#newWrites];
  }

  async #write(): Promise<void> {
    const servers = this.#services().map(({ server }) => server);
    if (servers.length === 0) return;
    const path = `/new${++this.#attempts}`;
    const writer = this.#cluster.client(servers);
    let isDone = false;
    const write = async (): Promise<void> => {
      await writer.client.create(path, { data: dataOf(path) });
      this.#newWrites.push(path);
      await writer.client.close();
      isDone = true;
    };
    write().catch(() => undefined);
    if (!(await this.#cluster.advanceUntil(WRITE_MS, () => isDone)))
      this.#messages.faults.push(`servers ${servers.join(" and ")} serve, but do not commit a write`);
  }

  async #watch(): Promise<Service[]> {
    const seen = new Map<string, Service>();
    for (let ms = 0, stableMs = 0; ms < PHASE_MS && stableMs < STABLE_MS; ms += SAMPLE_MS) {
      await this.#cluster.clock.advance(SAMPLE_MS);
      const services = this.#services();
      for (const service of services) seen.set(`${service.server} ${service.writes}`, service);
      const isAgreed = new Set(services.map(({ writes }) => writes.join())).size === 1;
      stableMs = isAgreed && services.length === this.#running.length ? stableMs + SAMPLE_MS : 0;
    }
    return [...seen.values()];
  }

  #services(): Service[] {
    return this.#running.flatMap(({ sid, database }) =>
      database === undefined
        ? []
        : [{ server: sid, writes: this.#writes.filter((path) => database.tree.lookup(path) > 0) }],
    );
  }

  #stored(): string[] {
    const files = this.#members
      .flatMap(({ sid }) => [...filesOf(this.#cluster, sid)])
      .filter(([name]) => /^(log|snapshot)\.[0-9a-f]+$/.test(name));
    return this.#writes.filter((path) => files.some(([, bytes]) => bytes.includes(dataOf(path))));
  }
}
