import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { MemberRequest } from "../../src/core/members/member-change.ts";
import type { SeedAccess } from "../../src/server/joining/join-context.ts";
import { MemberEditor } from "../../src/server/joining/member-editor.ts";
import { Nemesis } from "../nemesis.ts";
import { hookPeers } from "../observe/peer-hooks.ts";
import { quorumRuleOf } from "../observe/quorum-rule.ts";
import { Trace, type TraceWriter } from "../observe/trace.ts";
import { WorkloadClient } from "../run/ensemble-workload.ts";
import { shapeOf } from "../shapes/shape.ts";
import { zooCfgOf } from "../shapes/zoo-cfg.ts";
import { VirtualClock } from "../virtual/virtual-clock.ts";
import { VirtualMember } from "../virtual/virtual-member.ts";
import { VirtualNetwork } from "../virtual/virtual-network.ts";
import { VirtualClocks, VirtualProcess } from "../virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf, memberAddress, World } from "../world.ts";
import { JoinCheckers } from "./join-checkers.ts";
import { virtualSeeds } from "./virtual-seeds.ts";

const STEP_MS = 50;
const FAULTS_MS = 30_000;
const RECOVERY_MS = 60_000;
/** How long to observe servers that must not form a quorum. */
const WATCH_MS = 6_000;
const CALL_MS = 2_000;
const SEEDS = [1, 2, 3];
const SEED_ADDRESSES = SEEDS.map((sid) => `${hostOf(sid)}:${CLIENT_PORT}`);

export interface JoinResult {
  readonly failure: string | undefined;
  /** The number of events, by kind. */
  readonly counts: ReadonlyMap<string, number>;
}

/**
 * Five empty servers with `member.seeds` create an ensemble, grow, shrink and lose disks, under the usual faults. All
 * intended members must then be voters with every acknowledged write. Finally a majority loses its disks, and must
 * wait.
 */
export async function runJoining(seed: number, write?: TraceWriter): Promise<JoinResult> {
  const run = new JoinRun(seed, write);
  const unhook = hookPeers({
    created(peer) {
      run.members[peer.sid - 1]!.peer = peer;
      return undefined;
    },
  });
  try {
    await run.perform();
    return run.result;
  } finally {
    for (const member of run.members) member.kill();
    unhook();
  }
}

class JoinRun {
  readonly members: readonly VirtualMember[];
  readonly #clock = new VirtualClock();
  readonly #rng: Rng;
  readonly #trace: Trace;
  readonly #world: World;
  readonly #network: VirtualNetwork;
  readonly #checkers = new JoinCheckers();
  readonly #clients: readonly WorkloadClient[];
  readonly #nemesis: Nemesis;
  readonly #operator: VirtualProcess;
  readonly #access: SeedAccess;
  readonly #counts = new Map<string, number>();
  /**
   * Whether the permission to create an ensemble never expires, so that only the seeds' replies prevent a second one.
   */
  readonly #isAlwaysPermitted: boolean;
  #isOperating = false;

  constructor(seed: number, write: TraceWriter | undefined) {
    const clock = this.#clock;
    const nowMs = (): number => clock.now().elapsedMs;
    const rng = createPrng(seed);
    const trace = new Trace(nowMs, write);
    const membership = `server.1=${memberAddress(1, "participant")}`;
    const world = new World({ membership, checkers: this.#checkers.list(), trace, nowMs });
    const network = new VirtualNetwork({ clock, rng: createPrng(seed + 1), tap: world });
    [this.#rng, this.#trace, this.#world, this.#network] = [rng, trace, world, network];
    this.#isAlwaysPermitted = seed % 2 === 0;
    const ended = (member: VirtualMember): void => this.#nemesis.restartLater(member);
    const machine = { seed, clock, network, world, ended, mayBeNonMember: false };
    this.members = [1, 2, 3, 4, 5].map(
      (sid) => new VirtualMember({ sid, config: this.#configOf(sid, seed), ...machine }),
    );
    const pace = { servers: SEEDS, sessionTimeoutMs: 4000, thinkMs: 300, clock, network, world };
    this.#clients = [1, 2].map((n) => new WorkloadClient({ name: `c${n}`, seed: seed * 8 + n, ...pace }));
    const { members } = this;
    this.#nemesis = new Nemesis({
      rng,
      clock,
      network,
      members,
      clients: this.#clients,
      trace,
      pauseMs: 1800,
    });
    this.#operator = new VirtualProcess(clock, new VirtualClocks(clock));
    this.#access = virtualSeeds(network.attach("operator", this.#operator), this.#operator, rng);
  }

  get result(): JoinResult {
    const { violation } = this.#world;
    return { failure: violation && `${violation.checker}: ${violation.message}`, counts: this.#counts };
  }

  async perform(): Promise<void> {
    if (!this.#isAlwaysPermitted) this.members[0]!.disk.put("/data/initialize", new Uint8Array(0));
    for (const member of this.members) {
      member.isWanted = SEEDS.includes(member.sid);
      this.#nemesis.restartLater(member);
    }
    for (const client of this.#clients) void client.prepare().then(() => client.run());
    this.#nemesis.start();
    for (let leftMs = FAULTS_MS; leftMs > 0; leftMs -= 1000) {
      await this.#until(1000, () => false);
      this.#act();
    }
    this.#nemesis.stop();
    if (await this.#recovers()) await this.#loseMajority();
  }

  #configOf(sid: number, seed: number): string {
    const shape = { ...shapeOf(seed, 3, "plain"), operator: "members", hasLogDirectory: false } as const;
    const lines = [
      `member.seeds=${SEED_ADDRESSES}`,
      `member.address=${memberAddress(sid, "participant")}`,
      ...(this.#isAlwaysPermitted ? ["member.bootstrapUntil=2999-01-01T00:00:00Z"] : []),
    ];
    return zooCfgOf(sid, lines.join("\n"), shape);
  }

  #act(): void {
    if (this.#isOperating) return;
    const extras = this.members.slice(SEEDS.length);
    const choice = this.#rng.below(8);
    if (choice < 2) this.#loseOneDisk();
    else if (choice < 4) this.#grow(extras.filter(({ isWanted }) => !isWanted));
    else if (choice === 4 && extras.some(({ isWanted }) => isWanted)) void this.#shrink(extras);
  }

  #grow(members: readonly VirtualMember[]): void {
    for (const member of members) {
      this.#count(member.startCount === 0 ? "a new server starts" : "a removed server starts again");
      // A server that was removed joins again only after a restart.
      member.kill();
      member.isWanted = true;
      this.#nemesis.restartLater(member);
    }
  }

  /** Removes the servers, stops them, and removes those again that have restarted and rejoined in between. */
  async #shrink(members: readonly VirtualMember[]): Promise<void> {
    this.#isOperating = true;
    const request = { kind: "remove", ids: members.map(({ sid }) => sid) } as const;
    if (await this.#request(request)) {
      this.#count("shrunk");
      for (const member of members) {
        member.isWanted = false;
        member.kill();
      }
      await this.#request(request);
    } else {
      // The outcome may be unknown, and a quorum may still need these servers.
      await this.#operator.wait(CALL_MS);
      for (const member of members) member.isWanted = false;
    }
    this.#isOperating = false;
  }

  async #request(request: MemberRequest): Promise<boolean> {
    const client = await this.#access.connect(SEED_ADDRESSES, CALL_MS, undefined).catch(() => undefined);
    if (client === undefined) return false;
    const editor = new MemberEditor({
      client,
      status: ({ id }) => this.#access.status(`${hostOf(id)}:${CLIENT_PORT}`, 300),
      pause: () => this.#operator.wait(50),
    });
    const outcome = await editor.change(() => request).catch(() => undefined);
    await client.close();
    if (outcome?.rejection !== undefined) this.#count("a change is rejected");
    return outcome !== undefined && outcome.rejection === undefined;
  }

  /** A disk is lost only if the other voters have their data, and every server knows of at least three voters. */
  #loseOneDisk(): void {
    const { voters } = this.#world.rule;
    const isSettled = (sid: number): boolean => {
      const { lastZxid, configLines } = this.#world.durable(sid);
      return lastZxid > 0 && quorumRuleOf(configLines.join("\n")).voters.length >= 3;
    };
    if (!voters.every(isSettled) || !SEEDS.every(isSettled)) return;
    this.#loseDisk(this.members[voters[this.#rng.below(voters.length)]! - 1]!);
  }

  #loseDisk(member: VirtualMember): void {
    this.#count(member.peer?.state === "leading" ? "the leader loses its disk" : "a server loses its disk");
    this.#trace.logEvent("FAULT", `${member.host} loses its disk`);
    this.#checkers.diskLost(member.sid, this.#world.durable(member.sid));
    member.loseDisk();
    this.#nemesis.restartLater(member);
  }

  /** Whether all five become voters, and hold every acknowledged write. */
  async #recovers(): Promise<boolean> {
    const world = this.#world;
    const dismissed = () => this.members.filter(({ isWanted }) => !isWanted);
    // A change in progress may need the servers that are stopped.
    for (const member of dismissed()) if (!member.isOn) member.start();
    if (!(await this.#expect("the operator does not finish", () => !this.#isOperating))) return false;
    await this.#until(2 * CALL_MS, () => false);
    this.#grow(dismissed());
    const acknowledged = this.#clients.map((client) => client.acknowledged);
    const isComplete = (): boolean =>
      world.rule.voters.length === this.members.length &&
      this.#clients.every((client, at) => client.acknowledged > acknowledged[at]!);
    if (!(await this.#expect("not all servers become voters that serve", isComplete))) return false;
    for (const client of this.#clients) client.stop();
    const isQuiescent = (): boolean =>
      this.#clients.every(({ isEnded }) => isEnded) &&
      this.members.every(
        ({ database }) => database && world.history.resolve(database.lastProcessedZxid) === world.history.tip,
      );
    if (!(await this.#expect("the servers do not become quiescent", isQuiescent))) return false;
    for (const { sid, database } of this.members)
      world.see({ kind: "settled", server: sid, database: database! });
    return true;
  }

  /** Three of five lose their disks, and the two with data are unreachable at first. */
  async #loseMajority(): Promise<void> {
    // While the permission is valid, only a seed that has its data prevents empty seeds from creating a second
    // ensemble.
    const victims = this.#isAlwaysPermitted ? [1, 2, 4] : SEEDS;
    const emptied = this.members.filter(({ sid }) => victims.includes(sid));
    for (const member of emptied) {
      for (const { sid, host } of this.members)
        if (!victims.includes(sid)) this.#network.cut(member.host, host);
      this.#loseDisk(member);
    }
    await this.#until(WATCH_MS, () => false);
    this.#network.healAll();
    await this.#until(WATCH_MS, () => false);
    const early = emptied.find(({ peer }) => peer !== undefined);
    if (early !== undefined) this.#world.fail("joining", `${early.host} starts although a majority is lost`);
  }

  async #expect(failure: string, isDone: () => boolean): Promise<boolean> {
    if (await this.#until(RECOVERY_MS, isDone)) return true;
    const states = this.members.map(
      ({ host, peer, isOn }) => `${host} ${peer?.state ?? (isOn ? "waiting" : "off")}`,
    );
    this.#world.fail("liveness", `${failure}: voters ${this.#world.rule.voters}; ${states.join(", ")}`);
    return false;
  }

  async #until(ms: number, isDone: () => boolean): Promise<boolean> {
    for (let left = ms; left > 0 && this.#world.violation === undefined && !isDone(); left -= STEP_MS)
      await this.#clock.advance(STEP_MS);
    return this.#world.violation === undefined && isDone();
  }

  #count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }
}
