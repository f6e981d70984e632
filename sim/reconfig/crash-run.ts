import { createPrng } from "../../src/base/prng.ts";
import { allCheckers } from "../checkers/all-checkers.ts";
import type { Checker } from "../observe/observation.ts";
import { hookPeers } from "../observe/peer-hooks.ts";
import { Trace, type TraceWriter } from "../observe/trace.ts";
import { WorkloadClient } from "../run/ensemble-workload.ts";
import { membershipTextOf, type Shape, shapeOf } from "../shapes/shape.ts";
import { zooCfgOf } from "../shapes/zoo-cfg.ts";
import type { LinkEndpoints, NetworkTap } from "../virtual/connection-end.ts";
import { VirtualClock } from "../virtual/virtual-clock.ts";
import { VirtualMember } from "../virtual/virtual-member.ts";
import { VirtualNetwork } from "../virtual/virtual-network.ts";
import { World } from "../world.ts";
import { PORT_SHIFT, type ReconfigCase } from "./changes.ts";

const POLL_MS = 50;
/** Below the longest pause between two notifications, so an election that has to wait for one fails the run. */
const RECOVERY_MS = 20_000;
/** How long a reconfig gets to reach the step of the crash. */
const RECONFIG_MS = 600;

export interface Crash {
  readonly seed: number;
  /** The power fails after this many steps of the reconfig. A step is a packet sent or a change made durable. */
  readonly step: number;
  readonly victims: "all" | "leader" | "others";
  /** A server that is paused from before the reconfig until the crash. */
  readonly paused?: number | undefined;
  readonly write?: TraceWriter | undefined;
}

export interface CrashResult {
  /** False if the reconfig had fewer steps, and the crash came after its last one. */
  readonly isStepReached: boolean;
  readonly failure: string | undefined;
}

/** Interrupts a reconfig by a power failure, restarts the servers, and checks that all members serve again. */
export async function crashDuringReconfig(change: ReconfigCase, crash: Crash): Promise<CrashResult> {
  const run = new CrashRun(change, crash);
  const unhook = hookPeers({
    created(peer) {
      run.member(peer.sid).peer = peer;
      return undefined;
    },
  });
  try {
    return await run.perform();
  } finally {
    for (const member of run.members) member.kill();
    unhook();
  }
}

/** The world distinguishes the protocols by port, so a moved port is reported to it as the usual one. */
function tapWithUsualPorts(world: NetworkTap): NetworkTap {
  const usual = (info: LinkEndpoints): LinkEndpoints => ({ ...info, port: info.port % PORT_SHIFT });
  return {
    opened: (info) => world.opened?.(usual(info)),
    wrote: (info, byDialer, bytes) => world.wrote?.(usual(info), byDialer, bytes),
    delivered: (info, byDialer, bytes) => world.delivered?.(usual(info), byDialer, bytes),
    closed: (info, atDialer) => world.closed?.(usual(info), atDialer),
  };
}

class CrashRun {
  readonly members: readonly VirtualMember[];
  readonly #change: ReconfigCase;
  readonly #crash: Crash;
  readonly #shape: Shape;
  readonly #clock = new VirtualClock();
  readonly #world: World;
  readonly #network: VirtualNetwork;
  /** Counts down once the reconfig has been requested. */
  #stepsLeft = Number.POSITIVE_INFINITY;
  #hasCrashed = false;
  /** The leader that receives the reconfig. */
  #leader: VirtualMember | undefined;

  constructor(change: ReconfigCase, crash: Crash) {
    const { seed, write } = crash;
    const { voters, observers = [], joining = {} } = change;
    const clock = this.#clock;
    const nowMs = (): number => clock.now().elapsedMs;
    this.#change = change;
    this.#crash = crash;
    this.#shape = { ...shapeOf(seed, voters.length, "plain"), voters, observers, operator: "members" };
    const membership = membershipTextOf(this.#shape);
    const checkers = [...allCheckers(), this.#stepCounter()];
    const world = new World({ membership, checkers, trace: new Trace(nowMs, write), nowMs });
    const network = new VirtualNetwork({ clock, rng: createPrng(seed), tap: tapWithUsualPorts(world) });
    this.#world = world;
    this.#network = network;
    const machine = { seed, clock, network, world, ended() {}, mayBeNonMember: true };
    const sids = new Set([...voters, ...observers, ...Object.keys(joining).map(Number)]);
    this.members = [...sids].map(
      (sid) => new VirtualMember({ sid, config: this.#configOf(sid), ...machine }),
    );
  }

  member(sid: number): VirtualMember {
    return this.members.find((member) => member.sid === sid)!;
  }

  async perform(): Promise<CrashResult> {
    const { joining = {}, leaving = [] } = this.#change;
    const { step, paused } = this.#crash;
    for (const member of this.members) member.start();
    if (!(await this.#until(() => this.members.every(({ peer }) => peer?.isServing))))
      return this.#result("start");
    const leader = this.members.find(({ peer }) => peer?.state === "leading")!;
    const { client } = this.#client(leader.sid);
    if (!(await this.#succeeds(client.create("/before")))) return this.#result("first write");

    if (paused !== undefined) this.member(paused).pause();
    this.#stepsLeft = step;
    this.#leader = leader;
    const versionBefore = leader.peer!.view.committed.version;
    let isAcknowledged = false;
    client.reconfig({ joining: Object.values(joining), leaving: leaving.map(String) }).then(
      () => {
        isAcknowledged = true;
      },
      () => {}, // the crash may lose the reply
    );
    await this.#until(() => this.#hasCrashed, RECONFIG_MS);
    const isStepReached = this.#hasCrashed;
    if (!isStepReached) this.#cutPower();
    await this.#restart();
    if (!(await this.#until(() => this.#allServe()))) return this.#result("recovery", isStepReached);

    const { view, sid } = this.#servingLeader()!;
    if (isAcknowledged && view.committed.version <= versionBefore)
      return this.#result("acknowledged reconfig", isStepReached);
    const isWritable = await this.#succeeds(this.#client(sid).client.create("/before/after"));
    return this.#result(isWritable ? undefined : "write after the recovery", isStepReached);
  }

  /** Starts the victims one by one. One whose stored configuration omits it gets the lines of a new server again. */
  async #restart(): Promise<void> {
    const rng = createPrng(this.#crash.seed);
    for (const member of rng.below(2) === 0 ? this.members : this.members.toReversed()) {
      member.resume();
      if (member.isOn) continue;
      if (!member.listsItself) member.configure(this.#configOf(member.sid));
      member.start();
      await this.#clock.advance([0, 300, 3000][rng.below(3)]!);
    }
  }

  #stepCounter(): Checker {
    return {
      name: "steps",
      kinds: ["sent", "durable"],
      see: () => {
        if (--this.#stepsLeft === 0) this.#clock.after(0, () => this.#cutPower());
        return undefined;
      },
    };
  }

  #cutPower(): void {
    const { victims } = this.#crash;
    this.#stepsLeft = Number.POSITIVE_INFINITY;
    this.#hasCrashed = true;
    for (const member of this.members) {
      if (victims === "all" || (victims === "leader") === (member === this.#leader))
        member.powerFailed("torn");
    }
  }

  #servingLeader() {
    return this.members.find(({ peer }) => peer?.state === "leading" && peer.isServing)?.peer;
  }

  /** Whether there is a leader, and all members of its configuration serve with that configuration. */
  #allServe(): boolean {
    const leader = this.#servingLeader();
    if (leader === undefined) return false;
    const { committed } = leader.view;
    return committed.servers.every(({ id }) => {
      const { peer } = this.member(id);
      return (
        peer?.isServing === true &&
        peer.currentEpoch === leader.currentEpoch &&
        peer.view.committed.version === committed.version &&
        peer.view.lastSeen === null
      );
    });
  }

  /** The initial members, and the server's own line if it is not one of them. */
  #configOf(sid: number): string {
    const { voters, observers } = this.#shape;
    const own = [...voters, ...observers].includes(sid) ? [] : [this.#change.joining![sid]!];
    return zooCfgOf(sid, [membershipTextOf(this.#shape), ...own].join("\n"), this.#shape);
  }

  #client(sid: number): WorkloadClient {
    const machine = { clock: this.#clock, network: this.#network, world: this.#world };
    const name = this.#hasCrashed ? "c2" : "c1";
    return new WorkloadClient({
      name,
      servers: [sid],
      seed: 1,
      sessionTimeoutMs: 4000,
      thinkMs: 1,
      ...machine,
    });
  }

  async #succeeds(call: Promise<unknown>): Promise<boolean> {
    let outcome: boolean | undefined;
    void call
      .then(
        () => true,
        () => false,
      )
      .then((isSuccess) => {
        outcome = isSuccess;
      });
    await this.#until(() => outcome !== undefined);
    return outcome === true;
  }

  async #until(isDone: () => boolean, ms = RECOVERY_MS): Promise<boolean> {
    for (let left = ms; left > 0 && this.#world.violation === undefined && !isDone(); left -= POLL_MS)
      await this.#clock.advance(POLL_MS);
    return this.#world.violation === undefined && isDone();
  }

  #result(failed: string | undefined, isStepReached = false): CrashResult {
    const { violation } = this.#world;
    if (violation !== undefined)
      return { isStepReached, failure: `${violation.checker}: ${violation.message}` };
    const states = this.members.map(({ host, peer }) => `${host} ${peer?.state ?? "down"}`).join(", ");
    return { isStepReached, failure: failed && `the ${failed} failed: ${states}` };
  }
}
