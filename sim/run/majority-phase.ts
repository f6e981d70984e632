import type { FeatureContext } from "../features/feature.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { QUORUM_PORT } from "../world.ts";
import type { WorkloadClient } from "./ensemble-workload.ts";

/** With this buffer size, 32 KiB may wait for a learner, and its socket gets 1 KiB at a time. */
export const TINY_BUFFER_BYTES = 4096;
/** Together they exceed that limit and the buffers of a connection. */
const MISSED_WRITES = 3;
const MISSED_VALUE = new Uint8Array(100 * 1024);
const SMALL_VALUE = new Uint8Array(1);
const PATH = "/missed";

interface MajorityRun extends FeatureContext {
  /** The current members, which all serve. */
  readonly present: readonly VirtualMember[];
  /** Returns the client that knows only this server. */
  probeAt(sid: number): WorkloadClient;
  readonly hasTinyLinks: boolean;
  readonly limitMs: number;
}

/**
 * Checks that a connected, healthy majority serves while a fault of another member lasts. Ending all faults would hide
 * a limit or an election that fails in the same way at every attempt.
 */
export class MajorityPhase {
  readonly #run: MajorityRun;

  constructor(run: MajorityRun) {
    this.#run = run;
  }

  /** Returns whether the checks have passed. All members serve again afterwards. */
  async check(): Promise<boolean> {
    this.#run.world.see({ kind: "faultsResumed" });
    return (await this.#withLateMember()) && (await this.#withFilteredPort());
  }

  /** A follower misses writes, and returns when the leader has failed. */
  async #withLateMember(): Promise<boolean> {
    const { hasTinyLinks, logEvent, present } = this.#run;
    const leader = this.#leader;
    const late = this.#dispensable.find((member) => member !== leader);
    if (leader === undefined || late === undefined) return true;
    logEvent("FAULT", `${late.host} misses writes`);
    late.kill();
    if (!(await this.#expectWrites(leader, MISSED_WRITES, hasTinyLinks ? MISSED_VALUE : SMALL_VALUE)))
      return false;
    if (this.#dispensable.includes(leader)) leader.kill();
    // The restart after one of the last faults may have come first.
    if (!late.isOn) late.start();
    const running = present.filter(({ isOn }) => isOn);
    if (!(await this.#expectService(running, `after ${late.host} has missed writes`))) return false;
    if (!leader.isOn) leader.start();
    return this.#expectService(present, `after ${leader.host} has returned`);
  }

  /** The voter that wins among equal logs has no quorum port. It is given the leadership, or the leader restarts. */
  async #withFilteredPort(): Promise<boolean> {
    const { advanceUntil, logEvent, network, present, rng } = this.#run;
    const leader = this.#leader;
    const filtered = this.#dispensable.at(-1);
    if (leader === undefined || filtered === undefined) return true;
    const action = rng.below(3) === 0 ? "reject" : "drop";
    logEvent("FAULT", `the firewall of ${filtered.host} ${action}s connections to its quorum port`);
    const machine = network.machine(filtered.host);
    machine.filter = { port: QUORUM_PORT, action };
    if (leader !== filtered && rng.below(2) === 0) void leader.transferLeadership(filtered.sid);
    else leader.kill();
    await advanceUntil(500, () => false);
    if (!leader.isOn) leader.start();
    const hasService = await this.#expectService(
      present,
      `while the quorum port of ${filtered.host} is unreachable`,
    );
    machine.filter = undefined;
    return hasService;
  }

  get #leader(): VirtualMember | undefined {
    return this.#run.present.find(({ peer }) => peer?.state === "leading" && peer.isServing);
  }

  /** The voters without which the others are a quorum, by ascending id. */
  get #dispensable(): VirtualMember[] {
    const { voters, isQuorum } = this.#run.world.rule;
    return this.#run.present
      .filter(({ sid }) => voters.includes(sid) && isQuorum(voters.filter((other) => other !== sid)))
      .sort((a, b) => a.sid - b.sid);
  }

  async #expectService(members: readonly VirtualMember[], when: string): Promise<boolean> {
    const { advanceUntil, limitMs, world } = this.#run;
    const out = (): string[] => members.filter(({ peer }) => !peer?.role?.isServing).map(({ host }) => host);
    if (await advanceUntil(limitMs, () => out().length === 0 && this.#leader !== undefined))
      return this.#expectWrites(this.#leader!, 1, SMALL_VALUE);
    world.fail("liveness", `no service at ${out()} ${when}`);
    return false;
  }

  async #expectWrites({ sid, host }: VirtualMember, count: number, value: Uint8Array): Promise<boolean> {
    const { advanceUntil, clock, limitMs, probeAt, world } = this.#run;
    let left = count;
    const write = async (): Promise<void> => {
      await probeAt(sid).attempt(async ({ client }) => {
        for (; left > 0; left--) await client.put(PATH, value);
      });
      if (left > 0) clock.after(100, () => void write());
    };
    void write();
    if (await advanceUntil(limitMs, () => left === 0)) return true;
    world.fail("liveness", `${host} accepts no writes, although a majority is healthy`);
    return false;
  }
}
