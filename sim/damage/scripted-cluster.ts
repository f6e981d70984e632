import type { Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import { allCheckers } from "../checkers/all-checkers.ts";
import type { Checker } from "../observe/observation.ts";
import { hookPeers } from "../observe/peer-hooks.ts";
import { Trace, type TraceWriter } from "../observe/trace.ts";
import type { PlantedBug } from "../run/ensemble-run.ts";
import { WorkloadClient, type WorkloadClientOptions } from "../run/ensemble-workload.ts";
import { membershipTextOf, shapeOf } from "../shapes/shape.ts";
import { zooCfgOf } from "../shapes/zoo-cfg.ts";
import { VirtualClock } from "../virtual/virtual-clock.ts";
import { VirtualMember } from "../virtual/virtual-member.ts";
import { VirtualNetwork } from "../virtual/virtual-network.ts";
import { World } from "../world.ts";

const STEP_MS = 50;
const RESTART_MS = 100;

export interface ScriptedClusterOptions {
  readonly seed: number;
  /** The default is three voters and no observer. */
  readonly voters?: number;
  readonly observers?: number;
  /** What the wall clock shows at the start. */
  readonly wallMs?: number;
  readonly bug?: PlantedBug | undefined;
  /** Replaces the usual checkers. */
  readonly checkers?: readonly Checker[];
  /** Turns off the check of leases, which assumes that any two quorums intersect. */
  readonly hasSeveralEnsembles?: boolean;
  /** Whether a member that fails or loses power at a write is restarted. The default is true. */
  readonly restartsMembers?: boolean;
  /** Lines of zoo.cfg that override the usual ones. */
  readonly settings?: readonly string[];
  /** The least time for which TCP retransmits. */
  readonly giveUpMs?: number;
  /** Replaces the source of the network's jitter. */
  readonly jitter?: Rng;
  /** Receives a human-readable trace. */
  readonly write?: TraceWriter | undefined;
}

/** An ensemble with all checkers and no nemesis: a script controls the faults. */
export class ScriptedCluster {
  readonly clock: VirtualClock;
  readonly world: World;
  readonly network: VirtualNetwork;
  /** The servers are initially stopped. */
  readonly members: readonly VirtualMember[];
  /** Called after each input to any member. */
  onStep: ((input: PeerInput) => void) | undefined;
  #clients = 0;

  /** Runs a script on a new cluster. */
  static async run<T>(
    options: ScriptedClusterOptions,
    script: (cluster: ScriptedCluster) => Promise<T>,
  ): Promise<T> {
    const cluster = new ScriptedCluster(options);
    const unpatch = options.bug?.patch?.();
    const unhook = hookPeers({
      hasPlantedBug: options.bug !== undefined,
      stepped(input) {
        if (options.bug === undefined)
          cluster.world.checkLeases(options.hasSeveralEnsembles ? [] : cluster.members);
        cluster.onStep?.(input);
      },
      created(peer) {
        cluster.members[peer.sid - 1]!.peer = peer;
        return options.bug?.mutate?.(peer.sid);
      },
    });
    try {
      return await script(cluster);
    } finally {
      for (const member of cluster.members) member.kill();
      unhook();
      unpatch?.();
    }
  }

  private constructor({
    seed,
    write,
    checkers = allCheckers(),
    restartsMembers = true,
    jitter = createPrng(seed),
    voters = 3,
    observers: observerCount = 0,
    wallMs,
    giveUpMs,
    settings = [],
  }: ScriptedClusterOptions) {
    this.clock = new VirtualClock(wallMs === undefined ? {} : { wallMs });
    const { clock } = this;
    const observers = Array.from({ length: observerCount }, (_, at) => voters + at + 1);
    const nowMs = (): number => clock.now().elapsedMs;
    const shape = {
      ...shapeOf(seed, voters, "plain"),
      observers,
      operator: "none",
      snapCount: 1000,
      settings: [...shapeOf(seed, voters, "plain").settings, ...settings],
    } as const;
    const membership = membershipTextOf(shape);
    this.world = new World({ membership, checkers, trace: new Trace(nowMs, write), nowMs });
    this.network = new VirtualNetwork({ clock, rng: jitter, tap: this.world, giveUpMs });
    const ended = (member: VirtualMember): void => {
      if (restartsMembers) clock.after(RESTART_MS, () => member.start());
    };
    const machine = { seed, clock, network: this.network, world: this.world, ended, mayBeNonMember: false };
    this.members = [...shape.voters, ...observers].map(
      (sid) => new VirtualMember({ sid, config: zooCfgOf(sid, membership, shape), ...machine }),
    );
  }

  /** Creates a client of these servers. */
  client(servers: readonly number[] = [1, 2, 3], more: Partial<WorkloadClientOptions> = {}): WorkloadClient {
    const { clock, network, world } = this;
    const seed = ++this.#clients;
    const pace = { sessionTimeoutMs: 4000, thinkMs: 1 };
    return new WorkloadClient({ name: `c${seed}`, servers, seed, ...pace, clock, network, world, ...more });
  }

  /** Advances time until `isDone` holds. Returns false after `ms`, or if a checker fails. */
  async advanceUntil(ms: number, isDone: () => boolean): Promise<boolean> {
    for (let left = ms; left > 0 && this.world.violation === undefined && !isDone(); left -= STEP_MS) {
      await this.clock.advance(STEP_MS);
    }
    return this.world.violation === undefined && isDone();
  }

  /** Waits until these servers serve all committed txns, and passes their trees to the checkers. */
  async settle(ms: number, members = this.members): Promise<boolean> {
    const { world } = this;
    const isUpToDate = ({ database }: VirtualMember): boolean =>
      database?.lastProcessedZxid === world.history.tip;
    if (!(await this.advanceUntil(ms, () => members.every(isUpToDate)))) return false;
    for (const { sid, database } of members) world.see({ kind: "settled", server: sid, database: database! });
    return world.violation === undefined;
  }
}
