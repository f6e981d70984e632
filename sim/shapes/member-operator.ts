import type { Rng } from "../../src/base/ports.ts";
import type { Client } from "../../src/client/client.ts";
import { KeeperError } from "../../src/client/errors.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { readMembership, type SeenMembership } from "./seen-membership.ts";
import { type Shape, serverLine } from "./shape.ts";
import { zooCfgOf } from "./zoo-cfg.ts";

export interface MemberOperatorOptions {
  readonly members: readonly VirtualMember[];
  readonly shape: Shape;
  readonly logEvent: (text: string) => void;
}

/** A reconfig that is conditional on one configuration version, so it can be retried if its reply is lost. */
interface Request {
  readonly from: number;
  readonly joining: readonly number[];
  readonly leaving: readonly number[];
  /** Whether the server to be removed was the leader. */
  readonly isLeaderLeaving: boolean;
}

/** The number of voters stays between the initial number and this many more. */
const VOTERS_MORE_MAX = 2;

/**
 * A simulated operator that adds and removes servers, including the leader, one reconfig at a time. Each reconfig is
 * conditional on a configuration version, so its result is known as soon as a later version exists. A quorum may still
 * need a leaving server until then, so the operator does not stop it earlier.
 */
export class MemberOperator {
  readonly #options: MemberOperatorOptions;
  #seen: SeenMembership | undefined;
  #requested: Request | undefined;
  /** The server that has been started and is waiting to be added. */
  #joiner: number | undefined;
  readonly #roles = new Map<number, "participant" | "observer">();
  #isFinishing = false;
  #isDone = false;
  /** The number of changes, by kind. */
  readonly counts = new Map<string, number>();

  constructor(options: MemberOperatorOptions) {
    this.#options = options;
  }

  /** Whether all pending changes have completed after {@link finish}. */
  get isDone(): boolean {
    return this.#isDone;
  }

  /** Sids of the current configuration. */
  get present(): readonly number[] {
    return [...(this.#seen?.lines.keys() ?? this.#options.shape.voters)];
  }

  /** Stops starting new changes. */
  finish(): void {
    this.#isFinishing = true;
  }

  /** Reads the membership and performs the next action. */
  async step(client: Client, rng: Rng): Promise<void> {
    const seen = await readMembership(client);
    if (seen.version < (this.#seen?.version ?? 0)) return;
    this.#learn(seen, rng);
    this.#repair();
    if (this.#requested === undefined) {
      if (this.#isFinishing) {
        this.#dismissJoiner();
        this.#isDone = true;
        return;
      }
      this.#requested = this.#choose(seen, rng);
    }
    if (this.#requested !== undefined) await this.#sendRequest(client, this.#requested, rng);
  }

  /**
   * Configures the voters that fail to start because their stored configuration omits them, but only if the others are
   * not a majority of the current or of the requested voters. {@link step} cannot help then, because it needs a quorum
   * to read the membership. Returns whether a server was configured.
   */
  restoreQuorum(): boolean {
    const current = this.#seen?.voters ?? [];
    const requested = [
      ...current.filter((sid) => !this.#requested?.leaving.includes(sid)),
      ...(this.#requested?.joining ?? []).filter((sid) => this.#roles.get(sid) === "participant"),
    ];
    const needed = [current, requested].flatMap((voters) => {
      const rejecting = voters
        .map((sid) => this.#member(sid))
        .filter((each) => !each.listsItself && !each.isOn);
      return 2 * rejecting.length >= voters.length ? rejecting : [];
    });
    for (const member of new Set(needed)) this.#resetConfiguration(member);
    return needed.length > 0;
  }

  async #sendRequest(client: Client, requested: Request, rng: Rng): Promise<void> {
    const { from, joining, leaving } = requested;
    try {
      await client.reconfig({
        joining: joining.map((sid) => serverLine(sid, this.#roles.get(sid)!)),
        leaving: leaving.map(String),
        fromConfig: from,
      });
      this.#learn(await readMembership(client), rng);
    } catch (error) {
      if (error instanceof KeeperError) this.#count(`refused with ${error.code}`);
      throw error;
    }
  }

  #learn(seen: SeenMembership, rng: Rng): void {
    if (this.#seen !== undefined && seen.version <= this.#seen.version) return;
    const before = this.#seen;
    this.#seen = seen;
    const requested = this.#requested;
    if (requested === undefined || requested.from >= seen.version) return;
    this.#requested = undefined;
    if (this.#joiner !== undefined && seen.lines.has(this.#joiner)) {
      this.#count("joined");
      this.#joiner = undefined;
    }
    for (const sid of before?.lines.keys() ?? []) {
      if (!seen.lines.has(sid)) this.#letGo(this.#member(sid), requested.isLeaderLeaving, rng);
    }
  }

  /** Handles a server that has been removed from the ensemble. */
  #letGo(member: VirtualMember, wasLeader: boolean, rng: Rng): void {
    this.#count(wasLeader ? "left while it led" : "left");
    member.isWanted = false;
    const goesOn = rng.below(3) === 0;
    this.#options.logEvent(
      `${member.host} is no longer a member${goesOn ? ", and goes on" : ": it is stopped"}`,
    );
    if (!goesOn) member.kill();
  }

  /** Writes the current configuration for each server that cannot learn it from its peers. */
  #repair(): void {
    for (const sid of [...this.present, ...(this.#joiner === undefined ? [] : [this.#joiner])]) {
      const member = this.#member(sid);
      if (this.#isLost(member)) this.#resetConfiguration(member);
    }
  }

  #resetConfiguration(member: VirtualMember): void {
    this.#count("reconfigured from scratch");
    this.#options.logEvent(`${member.host} is given the present configuration`);
    member.kill();
    this.#configure(member);
    member.repairDisk();
    member.start();
  }

  /**
   * Whether a server cannot rejoin without help. Either its stored configuration omits it, so that it fails to start,
   * or all the peers that it knows have left the ensemble.
   */
  #isLost(member: VirtualMember): boolean {
    if (!member.isOn && !member.listsItself) return true;
    if (member.peer?.isServing === true) return false;
    return !member.storedMembers.some((sid) => sid !== member.sid && this.#seen!.lines.has(sid));
  }

  #choose({ version, voters, lines }: SeenMembership, rng: Rng): Request | undefined {
    const least = this.#options.shape.voters.length;
    if (this.#joiner === undefined) {
      const mayLose = voters.length > least;
      if (mayLose && (voters.length >= least + VOTERS_MORE_MAX || rng.below(2) === 0)) {
        return this.#request(version, [], this.#pickLeaving(voters, rng));
      }
      const observers = [...lines.keys()].filter((sid) => !voters.includes(sid));
      if (observers.length > 0 && rng.below(3) === 0) {
        return this.#request(version, [], observers[0]);
      }
      this.#joiner = this.#prepareJoiner(rng);
      return undefined;
    }
    const joining = [this.#joiner];
    const isSwap = this.#roles.get(this.#joiner) === "participant" && rng.below(4) === 0;
    return this.#request(version, joining, isSwap ? this.#pickLeaving(voters, rng) : undefined);
  }

  #request(from: number, joining: readonly number[], leaving: number | undefined): Request {
    const isLeaderLeaving = leaving !== undefined && this.#member(leaving).peer?.state === "leading";
    return { from, joining, leaving: leaving === undefined ? [] : [leaving], isLeaderLeaving };
  }

  /** Picks the leader half of the time, and otherwise any voter. */
  #pickLeaving(voters: readonly number[], rng: Rng): number {
    const leader = voters.find((sid) => this.#member(sid).peer?.state === "leading");
    if (leader !== undefined && rng.below(2) === 0) return leader;
    return voters[rng.below(voters.length)]!;
  }

  /** Prepares a new server, or a former member with its old data. Returns undefined if all servers are members. */
  #prepareJoiner(rng: Rng): number | undefined {
    const outside = this.#options.members.filter(({ sid }) => !this.#seen!.lines.has(sid));
    if (outside.length === 0) return undefined;
    const member = outside[rng.below(outside.length)]!;
    const { sid } = member;
    this.#roles.set(sid, rng.below(4) === 0 ? "observer" : "participant");
    member.isWanted = true;
    const isBack = member.startCount > 0;
    this.#count(isBack ? "came back" : "began");
    if (member.isOn) return sid;
    // A server that was stopped before it learned of its removal may still be listed in its stored configuration.
    if (!isBack || rng.below(2) === 0 || !member.listsItself) this.#configure(member);
    this.#options.logEvent(`${member.host} ${isBack ? "comes back" : "begins"} as ${this.#roles.get(sid)}`);
    member.repairDisk();
    member.start();
    return sid;
  }

  /** Writes a configuration that lists this server and the current members, as docs/guides/ensemble.md describes. */
  #configure(member: VirtualMember): void {
    const { lines, text } = this.#seen!;
    const { sid } = member;
    const own = lines.has(sid) ? [] : [serverLine(sid, this.#roles.get(sid) ?? "participant")];
    member.configure(zooCfgOf(sid, [text, ...own].join("\n"), this.#options.shape));
  }

  #dismissJoiner(): void {
    if (this.#joiner === undefined) return;
    const member = this.#member(this.#joiner);
    this.#joiner = undefined;
    member.isWanted = false;
    member.kill();
  }

  #member(sid: number): VirtualMember {
    return this.#options.members.find((member) => member.sid === sid)!;
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}
