import { counterOf, type Zxid, zxidToHex } from "../../src/protocol/zxid.ts";
import { membershipIn } from "../observe/membership-txn.ts";
import type { Checker, Facts, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** S23: a server activates only committed configurations, stores them unchanged, and never returns to an older one. */
export class MembershipChecker implements Checker {
  readonly name = "membership";
  readonly kinds = ["durable", "configured", "committed"] as const;
  readonly #versions = new Map<number, number>();

  see(seen: Observation, facts: Facts): string | undefined {
    // An operator has replaced the server's configuration, so its earlier version no longer applies.
    if (seen.kind === "configured") this.#versions.delete(seen.server);
    if (seen.kind === "durable") return this.#activated(seen.server, facts);
    if (seen.kind !== "committed") return undefined;
    for (const { zxid, bytes } of seen.txns) {
      const text = membershipIn(bytes);
      if (text !== undefined && !text.split("\n").includes(`version=${zxidToHex(zxid)}`))
        return `the configuration of ${show(zxid)} has another version`;
    }
    return undefined;
  }

  #activated(server: number, facts: Facts): string | undefined {
    const version = facts.durable(server).configVersion;
    const before = this.#versions.get(server) ?? 0;
    if (version === before) return undefined;
    this.#versions.set(server, version);
    if (version < before)
      return `server ${server} goes back from configuration ${show(before as typeof version)} to ${show(version)}`;
    // The initial configuration has no txn. Its version is the start of the epoch in which it was first used.
    if (counterOf(version) === 0) return undefined;
    // Activating a configuration implies that it is committed. CommitQuorum checks that a quorum has it.
    const contradiction =
      facts.commit(version) ?? difference(version, facts.durable(server).configLines, facts);
    return contradiction && `server ${server} acts on configuration ${show(version)}: ${contradiction}`;
  }
}

function difference(version: Zxid, lines: readonly string[], { history }: Facts): string | undefined {
  const text = membershipIn(history.get(version)!.bytes);
  if (text === undefined) return "that is another txn";
  const decided = text.split("\n").filter((line) => !line.startsWith("version="));
  if (decided.sort().join() === lines.join()) return undefined;
  return `it has stored [${lines}], decided is [${decided}]`;
}
