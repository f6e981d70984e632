import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { LAST_RELEASE } from "../../../test/support/release/releases.ts";
import type { ServerProcess } from "../../../test/support/servers/server-process.ts";
import { BASELINE, buildProduct, type DrilledProduct, productOf } from "../../drills/products.ts";
import type { Installation } from "../installation.ts";
import type { PastEvent } from "./feature-check.ts";
import type { SteadyLoad } from "./steady-load.ts";

/** More than the 500 txns that a leader keeps in memory. */
const MISSED_WRITES = 900;

/** What an event does, as the guides describe it. It resolves with the losses that the manual states for it. */
export type Event = (operator: Operator) => Promise<Losses>;
type Losses = Partial<Record<keyof Omit<PastEvent, "name">, readonly ServerProcess[]>>;

const CANDIDATE: DrilledProduct = { kind: "menagerie" };

/** Returns the previous release. Its first build needs the network. */
export function previousRelease(): DrilledProduct {
  buildProduct(LAST_RELEASE);
  return productOf(LAST_RELEASE);
}

async function upgrade(operator: Operator): Promise<Losses> {
  await operator.rollTo(CANDIDATE);
  return {};
}

/** The events of an installation that begins with Apache, in their order. */
export const MIGRATION_EVENTS: Readonly<Record<string, Event>> = {
  async migration(operator) {
    await operator.rollTo(CANDIDATE);
    return {};
  },
  async "apache-and-back"(operator) {
    // The leader sends its followers snapshots, because they return as Apache.
    const followers = (await operator.rollTo({ kind: BASELINE })).slice(0, -1);
    await operator.rollTo(CANDIDATE);
    return { withoutHistory: followers };
  },
};

/** The events of an installation that begins with the previous release, in their order. */
export const EVENTS: Readonly<Record<string, Event>> = {
  upgrade,
  async rollback(operator) {
    await operator.rollTo(previousRelease());
    return {};
  },
  "second-upgrade": upgrade,
  async transfer(operator) {
    const [successor] = await operator.leaderLast();
    await operator.run("leader", "transfer", String(successor!.sid));
    return {};
  },
  async "rolling-restart"(operator) {
    await operator.rollTo(CANDIDATE);
    return {};
  },
  async "killed-leader"(operator) {
    const leader = (await operator.leaderLast()).at(-1)!;
    // The manual states that a crash loses the authors of the last second.
    await operator.settle();
    const loggedLength = leader.log().length;
    await leader.kill();
    await operator.startLate(leader);
    const hadUncommitted = /set aside.*(never|not) committed|uncommitted/.test(
      leader.log().slice(loggedLength),
    );
    return { withoutHistory: hadUncommitted ? [leader] : [] };
  },
  async purge(operator) {
    for (const { directory } of operator.members)
      await operator.run("purge", "--config", directory, "-n", "3");
    return {};
  },
  async "full-restart"({ installation, members }) {
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) installation.launch(member);
    return {};
  },
  async growth(operator) {
    return { withoutHistory: [await operator.addHost(), await operator.addHost()] };
  },
  async shrinking(operator) {
    const added = operator.members.slice(3);
    for (const member of added) await operator.removeHost(member);
    return { lostDisks: added };
  },
  async "new-disks"(operator) {
    const members = await operator.leaderLast();
    for (const member of members) await operator.replaceDisk(member);
    return { withoutHistory: members, lostDisks: members };
  },
  async "new-hosts"(operator) {
    const members = await operator.leaderLast();
    for (const member of members) {
      await operator.addHost();
      await operator.removeHost(member);
    }
    return { withoutHistory: [...operator.members], lostDisks: members };
  },
};

export const QUICK_EVENTS: typeof EVENTS = { upgrade, "rolling-restart": EVENTS["rolling-restart"]! };

/** The procedures of the guides. Writes continue while a member is away. */
export class Operator {
  readonly installation: Installation;
  readonly #load: SteadyLoad;

  constructor(installation: Installation, load: SteadyLoad) {
    this.installation = installation;
    this.#load = load;
  }

  get members(): readonly ServerProcess[] {
    return this.installation.members;
  }

  run(...args: string[]): Promise<string> {
    return this.installation.setup.asAdmin(...args);
  }

  backUp(): Promise<string> {
    return this.run("backup", this.installation.backups);
  }

  async leaderLast(): Promise<ServerProcess[]> {
    await this.installation.untilServing();
    const modes = await Promise.all(this.members.map((member) => member.serverMode()));
    const leader = this.members[modes.indexOf("leader")]!;
    return [...this.members.filter((member) => member !== leader), leader];
  }

  async restart(member: ServerProcess): Promise<void> {
    await member.stop();
    await this.startLate(member);
  }

  /** Restarts each member as this product, and returns them in that order. */
  async rollTo(product: DrilledProduct): Promise<ServerProcess[]> {
    const members = await this.leaderLast();
    this.installation.use(product);
    for (const member of members) await this.restart(member);
    return members;
  }

  async startLate(member: ServerProcess): Promise<void> {
    await this.#load.writes(MISSED_WRITES);
    this.installation.launch(member);
    await this.settle();
  }

  async replaceDisk(member: ServerProcess): Promise<void> {
    await member.stop();
    // The folder of `init` also has the configuration, which a real host keeps on another disk.
    for (const name of readdirSync(member.dataDir).filter((each) =>
      /^(version-2|backup\.|members\.cfg|history)/.test(each),
    ))
      rmSync(join(member.dataDir, name), { recursive: true });
    await this.run("recover", member.configFile, "--discard", String(member.sid), "--yes");
    await this.startLate(member);
  }

  async addHost(): Promise<ServerProcess> {
    const { member, address } = await this.installation.addHost();
    await this.run("member", "add", String(member.sid), address);
    await this.run("member", "promote", String(member.sid), "--wait", "1m");
    await this.settle();
    return member;
  }

  async removeHost(member: ServerProcess): Promise<void> {
    await this.run("member", "remove", String(member.sid));
    // As the guide says, the server runs a little longer, so that a proxy can confirm the new members through it.
    await this.settle();
    await this.installation.removeHost(member);
  }

  /** A rollout pauses for 10 seconds after each member. This pause is shorter. */
  async settle(): Promise<void> {
    await this.installation.untilServing();
    await this.#load.writes(MISSED_WRITES);
  }
}
