import { ZXID_NONE, type Zxid } from "../../src/protocol/zxid.ts";
import { allCheckers } from "../checkers/all-checkers.ts";
import { EpochFilesChecker } from "../checkers/epoch-files.ts";
import { MembershipChecker } from "../checkers/membership.ts";
import type { DurableState } from "../observe/durable-view.ts";
import { quorumRuleIn } from "../observe/membership-txn.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** The state of a disk when it was lost. */
interface LostDisk {
  readonly lastZxid: Zxid;
  readonly current: number;
  /** The latest txn that any server had logged. */
  readonly latest: Zxid;
}

/** The usual checkers, adapted to disks that are lost, and the rules of decision 50. */
export class JoinCheckers {
  readonly #lost = new Map<number, LostDisk>();
  /** One instance per disk of the checkers that track a disk's contents. */
  readonly #ofDisk = new Map<number, readonly Checker[]>();
  #latest = 0 as Zxid;

  /** Call this just before the disk is replaced. */
  diskLost(server: number, { lastZxid, current = 0 }: DurableState): void {
    this.#lost.set(server, { lastZxid, current, latest: this.#latest });
    this.#ofDisk.delete(server);
  }

  list(): Checker[] {
    const usual = allCheckers().filter(({ name }) => name !== "epoch-files" && name !== "membership");
    return [
      ...usual.map((checker) => this.#adapted(checker)),
      {
        name: "disk-order",
        kinds: ["durable", "started", "committed"],
        see: (seen, facts) => this.#seeDisk(seen, facts),
      },
      {
        name: "joining",
        kinds: ["logged", "logLine", "voted", "sent", "committed"],
        see: (seen, facts) => this.#seeJoin(seen, facts),
      },
    ];
  }

  #adapted(checker: Checker): Checker {
    const { name, kinds } = checker;
    const wrap = (see: Checker["see"]): Checker => ({ name, ...(kinds && { kinds }), see });
    if (name === "commit-quorum") return wrap((seen, facts) => checker.see(seen, this.#withLostDisks(facts)));
    if (name !== "votes") return checker;
    // A server without data abstains with zxid -1.
    return wrap((seen, facts) =>
      seen.kind === "voted" && seen.notification.zxid === ZXID_NONE ? undefined : checker.see(seen, facts),
    );
  }

  /** An acknowledgement that was sent before the disk was lost still counts. */
  #withLostDisks(facts: Facts): Facts {
    const durable = (server: number): Pick<DurableState, "has" | "current"> => {
      const disk = facts.durable(server);
      const lost = this.#lost.get(server);
      if (lost === undefined) return disk;
      const current = Math.max(disk.current ?? 0, lost.current);
      return { current, has: (zxid) => disk.has(zxid) || zxid <= lost.lastZxid };
    };
    return { rule: facts.rule, durable } as Facts;
  }

  #seeDisk(seen: Observation, facts: Facts): string | undefined {
    const server = "server" in seen ? seen.server : 0;
    const checkers = this.#ofDisk.get(server) ?? [new EpochFilesChecker(), new MembershipChecker()];
    this.#ofDisk.set(server, checkers);
    return checkers.map((checker) => checker.see(seen, facts)).find((message) => message !== undefined);
  }

  #seeJoin(seen: Observation, facts: Facts): string | undefined {
    switch (seen.kind) {
      case "logged":
        if (seen.zxid > this.#latest) this.#latest = seen.zxid;
        return undefined;
      case "logLine":
        return seen.message.includes("creates a new ensemble") && seen.level === "info" && this.#latest > 0
          ? `server ${seen.server} creates a second ensemble`
          : undefined;
      case "voted":
        return this.#tooEarly(seen.from, facts);
      case "sent":
        return this.#tooEarly(seen.isFromLeader ? seen.link.leader : seen.link.learner, facts);
      case "committed":
        return this.#emptyVoter(seen.txns, facts);
      default:
        return undefined;
    }
  }

  #tooEarly(server: number, { history }: Facts): string | undefined {
    const latest = this.#lost.get(server)?.latest;
    if (latest === undefined || history.tip > latest) return undefined;
    return `server ${server} has lost its disk, and takes part before a txn after ${show(latest)} is committed`;
  }

  #emptyVoter(txns: readonly { readonly bytes: Uint8Array }[], facts: Facts): string | undefined {
    const voters = txns.flatMap(({ bytes }) => quorumRuleIn(bytes)?.voters ?? []);
    const empty = voters.find((id) => !this.#lost.has(id) && facts.durable(id).lastZxid === 0);
    return empty === undefined ? undefined : `server ${empty} becomes a voter before it has any data`;
  }
}
