import { invariant } from "../../src/base/invariant.ts";
import { COMMITTED } from "../../src/storage/directory/safety-record.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { DATA_DIRECTORY } from "../observe/durable-view.ts";
import { dataOf, type Files, filesOf } from "../recovery/timeline.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";

/** Four times initLimit, so that every timeout after which a server might give up has passed. */
const SETTLE_MS = 8_000;
/** Longer than the delay of the commit record, and than the time in which a halt would begin. */
const STABLE_MS = 500;

/** A server has not behaved as the response table demands. */
export class Deviation extends Error {}

/** An ensemble as its operator sees it: processes, directories, and the writes that clients were promised. */
export class OperatedEnsemble {
  readonly cluster: ScriptedCluster;
  readonly voters: readonly VirtualMember[];
  /** The acknowledged writes that the ensemble must serve. */
  writes: string[] = [];
  /** The members that must stay out, with the files that they must keep. */
  readonly outsiders = new Map<VirtualMember, Files>();
  /** The writes that each member has had on its disk since the operator last replaced its files. */
  readonly #stored = new Map<VirtualMember, Set<string>>();
  readonly #attempts: string[] = [];

  constructor(cluster: ScriptedCluster, voters: number) {
    this.cluster = cluster;
    this.voters = cluster.members.slice(0, voters);
  }

  get members(): readonly VirtualMember[] {
    return this.cluster.members;
  }

  get leader(): VirtualMember {
    return this.members.find(({ peer }) => peer?.isServing && peer.state === "leading")!;
  }

  files({ sid }: VirtualMember): Files {
    return filesOf(this.cluster, sid);
  }

  /** Stops a member and replaces its data directory. */
  async replace(member: VirtualMember, files: Files): Promise<void> {
    member.kill();
    this.#checkKept(member);
    for (const name of this.files(member).keys())
      await this.cluster.clock.runUntil(member.disk.remove(DATA_DIRECTORY + name));
    for (const [name, bytes] of files) member.disk.put(DATA_DIRECTORY + name, Buffer.from(bytes));
    this.#stored.delete(member);
    this.outsiders.delete(member);
    this.#checkKept(member);
  }

  /** Takes the step with which an operator confirms that a stopped member is to run alone. */
  async confirmStandalone(member: VirtualMember): Promise<void> {
    if (this.files(member).has(COMMITTED))
      await this.cluster.clock.runUntil(member.disk.remove(DATA_DIRECTORY + COMMITTED));
  }

  /** Returns a new path, whose data can be searched for in files. */
  nextPath(): string {
    this.#attempts.push(`/w${this.#attempts.length}`);
    return this.#attempts.at(-1)!;
  }

  /** Creates a znode through these servers, and returns its path once that is acknowledged. */
  async create(servers: readonly VirtualMember[]): Promise<string> {
    const path = this.nextPath();
    const { client } = this.cluster.client(servers.map(({ sid }) => sid));
    let isDone = false;
    const write = async (): Promise<void> => {
      await client.create(path, { data: dataOf(path) });
      await client.close();
      isDone = true;
    };
    write().catch(() => undefined);
    if (!(await this.cluster.advanceUntil(SETTLE_MS, () => isDone)))
      throw new Deviation(`${path} is not acknowledged`);
    return path;
  }

  async write(): Promise<void> {
    this.writes.push(await this.create(this.members.filter(({ database }) => database !== undefined)));
    await this.settle();
  }

  /** Waits until these members serve exactly the acknowledged writes, and checks what the others have done. */
  async settle(
    serving = this.members.filter((each) => each.isOn && !this.outsiders.has(each)),
  ): Promise<void> {
    const isRight = (member: VirtualMember): boolean => this.served(member)?.join() === this.writes.join();
    for (const _ of ["reached", "kept"]) {
      if (!(await this.cluster.advanceUntil(SETTLE_MS, () => serving.every(isRight)))) {
        const states = this.members.map(
          (each) => `${each.sid}: ${this.served(each) ?? each.peer?.safety?.detail ?? "-"}`,
        );
        throw new Deviation(
          `not all of ${serving.map(({ sid }) => sid)} serve ${this.writes}; ${states.join("; ")}`,
        );
      }
      await this.cluster.clock.advance(STABLE_MS / 2);
    }
    for (const [member, files] of this.outsiders) if (member.isOn) await this.#checkOutsider(member, files);
    for (const member of this.members) this.#checkKept(member);
  }

  /** Waits until a member reports that it waits for an absent voter. */
  async awaitWaiting(): Promise<void> {
    const isWaiting = ({ peer }: VirtualMember): boolean => peer?.safety?.state === "waiting";
    if (!(await this.cluster.advanceUntil(SETTLE_MS, () => this.members.some(isWaiting))))
      throw new Deviation("no member waits for an absent voter");
  }

  served({ database }: VirtualMember): string[] | undefined {
    return database && this.#attempts.filter((path) => database.tree.lookup(path) > 0);
  }

  /** Whether a member has set txns aside for an operator to look at. */
  hasDoubt(member: VirtualMember): boolean {
    return [...this.files(member).keys()].some((name) => name.endsWith(".doubtful"));
  }

  async #checkOutsider(member: VirtualMember, files: Files): Promise<void> {
    if (!(await this.cluster.advanceUntil(SETTLE_MS, () => member.peer?.safety?.state === "staying-out")))
      throw new Deviation(`server ${member.sid} does not stay out`);
    const now = this.files(member);
    const changed = [...files].find(([name, bytes]) => now.get(name)?.equals(bytes) !== true);
    if (changed !== undefined)
      throw new Deviation(`server ${member.sid} stays out, but has changed ${changed[0]}`);
  }

  #checkKept(member: VirtualMember): void {
    const files = [...this.files(member).values()];
    const held = new Set(
      this.#attempts.filter((path) => files.some((bytes) => bytes.includes(dataOf(path)))),
    );
    const lost = [...(this.#stored.get(member) ?? [])].filter((path) => !held.has(path));
    if (lost.length > 0) throw new Deviation(`server ${member.sid} has destroyed ${lost}`);
    this.#stored.set(member, held);
  }
}

let foreign: Promise<Files[]> | undefined;

/** The directory of a server of an older ensemble after each of its epochs. No other ensemble has its address. */
export function foreignDirectories(): Promise<Files[]> {
  foreign ??= ScriptedCluster.run({ seed: 2, observers: 4, wallMs: 1_600_000_000_000 }, async (cluster) => {
    const members = [...cluster.members.slice(0, 2), cluster.members[6]!];
    const directories: Files[] = [];
    for (let epoch = 1; epoch <= 9; epoch++) {
      for (const member of members) member.start();
      invariant(await cluster.settle(SETTLE_MS, members), "the other ensemble does not serve");
      const { client } = cluster.client([7]);
      await cluster.clock.runUntil(client.create(`/foreign${epoch}`).then(() => client.close()));
      await cluster.clock.advance(STABLE_MS);
      for (const member of members) member.kill();
      directories.push(filesOf(cluster, 7));
    }
    return directories;
  });
  return foreign;
}
