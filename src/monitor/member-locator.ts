import { listedMembers } from "../admin/listed-members.ts";
import { formatAddress, type ServerAddress } from "../client/connect-string.ts";
import type { ConnectOptions } from "../client/options.ts";
import { type MemberStates, probeOf } from "../core/members/member-change.ts";
import { type Members, sameQuorumAddresses } from "../core/quorum/membership.ts";
import type { EnsembleListing } from "../protocol/admin-location.ts";
import { ignoreFailure, pairsOf } from "./commands.ts";
import { addressKey, clientAddressOf, readListing } from "./find-members.ts";
import { hasHiddenMembers } from "./health-rules.ts";
import { MONITOR_LIMITS } from "./limits.ts";
import type { Member } from "./member.ts";
import { inSession, memberAt } from "./remote-member.ts";
import { membershipIn } from "./server-state.ts";

/** Reaches a member by its id: under the address that the ensemble uses, or else under one that the user has named. */
export class MemberLocator {
  readonly #named: readonly ServerAddress[];
  readonly #options: ConnectOptions;
  readonly #matchesById: boolean;

  /** @param matchesById false for a change of members, because two ensembles can have the same configuration */
  constructor(named: readonly ServerAddress[], options: ConnectOptions, matchesById: boolean) {
    this.#matchesById = matchesById;
    this.#named = named;
    this.#options = options;
  }

  /** Sends a four-letter word to a member. The response is empty if it cannot be reached. */
  async word(id: number, members: Members, word: string): Promise<string> {
    const configured = { members: listedMembers(members.servers) };
    // A server may know client ports that the configuration lacks.
    const own =
      this.#addressIn(configured, id) ?? this.#addressIn(await this.#listingOf(this.#named[0]!), id);
    const response = own && (await this.#at(own).word(word).catch(ignoreFailure));
    if (response || !this.#matchesById) return response ?? "";
    const others = this.#named.filter(
      (server) => own === undefined || addressKey(server) !== addressKey(own),
    );
    const responses = others.map(async (server) => {
      const isMember =
        (await this.#listingOf(server))?.serverId === id && (await this.#isAmong(server, members));
      if (!isMember) throw new Error("another server");
      return this.#at(server).word(word);
    });
    return Promise.any(responses).catch(() => "");
  }

  /** Whether some of the unreachable members must be serving. The states must have been read in a session. */
  async hasHiddenMembers(states: MemberStates): Promise<boolean> {
    const probes = states.membership.servers.map(({ id }) => ({ id, ...probeOf(states, id) }));
    if (probes.every(({ state }) => state !== "unreachable")) return false;
    // The session proves that some member serves.
    if (probes.every(({ state }) => state === "unreachable")) return true;
    const readings = probes.map(async ({ id, state }) => {
      const mntr = state === "leader" ? await this.word(id, states.membership, "mntr") : "";
      const pairs = [...pairsOf(mntr.replace(/^zk_/gm, ""), "\t")];
      const numbers = Object.fromEntries(pairs.map(([name, value]) => [name, Number(value)]));
      return { role: state === "not serving" ? ("looking" as const) : state, numbers };
    });
    return hasHiddenMembers(await Promise.all(readings));
  }

  /** A connect string may also name a server of another ensemble, which has the same ids and even the same hosts. */
  async #isAmong(server: ServerAddress, { servers }: Members): Promise<boolean> {
    // One that does not serve accepts no session, and proves nothing.
    if (!/^Mode: /m.test(await this.#at(server).word("srvr"))) return true;
    const { text } = await inSession(
      formatAddress(server),
      this.#options,
      MONITOR_LIMITS.memberTimeoutMs,
      (client) => client.config(),
    );
    const reported = membershipIn(text)?.servers ?? [];
    return servers.every((own) =>
      reported.some((each) => each.id === own.id && sameQuorumAddresses(each, own)),
    );
  }

  #addressIn(listing: EnsembleListing | undefined, id: number): ServerAddress | undefined {
    const member = listing?.members.find((each) => each.id === id);
    return member && clientAddressOf(member, listing!, this.#named[0]!, this.#options.tls !== undefined);
  }

  #listingOf(server: ServerAddress): Promise<EnsembleListing | undefined> {
    return readListing(this.#at(server)).catch(ignoreFailure);
  }

  #at(server: ServerAddress): Member {
    return memberAt({ ...server, adminUrl: undefined }, this.#options);
  }
}
