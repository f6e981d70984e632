import { ZooKeeperError } from "../../src/client/index.ts";
import { countWrites, type WriteLedger, writesInFiles } from "./load/ledger.ts";
import type { SessionGroup } from "./load/session-group.ts";
import { connectTo } from "./load/write-load.ts";
import type { DrillServer } from "./site/drill-server.ts";
import { isActive, isServing, waitsForVoter, within } from "./site/service.ts";
import type { Site } from "./site/site.ts";

const POLL_MS = 200;

/** Where the acknowledged writes are. */
export interface WriteAudit {
  /** The members that should serve and do not. */
  readonly out: readonly DrillServer[];
  /** The writes of each serving member. */
  readonly served: readonly ReadonlySet<string>[];
  readonly unserved: readonly string[];
  readonly destroyed: readonly string[];
}

/** Records in which episodes of a drill a halt began, and in which writes were lost. Most drills have one episode. */
export class Episodes {
  readonly withHalt = new Set<number>();
  readonly withLoss = new Set<number>();
  isHalted = false;
  /** Whether the ensemble has waited for an absent voter at any time, and whether it does now. */
  hasWaited = false;
  isWaiting = false;
  readonly #site: Site;
  readonly #ledger: WriteLedger;
  readonly #groups: readonly SessionGroup[];
  #current = 0;
  #last: WriteAudit | undefined;

  constructor(site: Site, ledger: WriteLedger, groups: readonly SessionGroup[]) {
    this.#site = site;
    this.#ledger = ledger;
    this.#groups = groups;
    setInterval(() => this.#observe(), POLL_MS).unref();
  }

  /** Ends the current episode. */
  async end(): Promise<WriteAudit> {
    const audit = await auditWrites(this.#site, [...this.#ledger.acknowledged]);
    this.#observe();
    const hasGrown = (key: "unserved" | "destroyed"): boolean =>
      countWrites(audit[key]).scripted > countWrites(this.#last?.[key] ?? []).scripted;
    // An ensemble that is down has not lost anything yet.
    if (audit.served.length > 0) {
      if (hasGrown("unserved") || hasGrown("destroyed")) this.withLoss.add(this.#current);
      this.#last = audit;
    }
    this.#current++;
    return audit;
  }

  #observe(): void {
    const wasHalted = this.isHalted;
    this.isHalted = this.#site.members.some(({ isHalted }) => isHalted);
    if (this.isHalted && !wasHalted) this.withHalt.add(this.#current);
    this.isWaiting = waitsForVoter(this.#site.members);
    this.hasWaited ||= this.isWaiting;
    if (!this.isHalted && !this.isWaiting) return;
    for (const group of this.#groups) group.excuseReconnecting();
  }
}

async function auditWrites(site: Site, acknowledged: readonly string[]): Promise<WriteAudit> {
  const servers = site.members;
  const members = servers.filter((server) => server.isMember && isActive(server));
  const trees = await Promise.all(members.map((server) => servedWrites(server, site.settings.deadlineMs)));
  const served = trees.filter((tree) => tree !== undefined);
  const unserved = acknowledged.filter(
    (name) => served.length === 0 || served.some((tree) => !tree.has(name)),
  );
  const stored = unserved.length === 0 ? new Set() : writesInFiles(servers.map(({ disk }) => disk));
  return {
    out: members.filter((_, index) => trees[index] === undefined),
    served,
    unserved,
    destroyed: unserved.filter((name) => !stored.has(name)),
  };
}

/** The children of the root on one server, or undefined if it does not serve. */
async function servedWrites(server: DrillServer, deadlineMs: number): Promise<Set<string> | undefined> {
  const read = async (): Promise<Set<string> | "out" | undefined> => {
    const mode = await server.mode();
    if (!server.isRunning || mode === "none") return "out";
    if (!isServing(mode)) return undefined;
    try {
      await using client = await connectTo(server, deadlineMs);
      await client.sync();
      return new Set((await client.children("/")).children);
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error;
      return undefined;
    }
  };
  const tree = await within(deadlineMs, read);
  return tree === "out" ? undefined : tree;
}
