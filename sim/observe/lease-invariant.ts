import { containsAllQuorums, votersOf } from "../../src/core/quorum/quorum-view.ts";
import type { Peer } from "../../src/core/zab/peer.ts";

/** A machine of the ensemble. Its monotonic clock has its own origin and rate. */
export interface ClockedMember {
  /** Undefined while no server runs. */
  readonly peer: Peer | undefined;
  readonly clocks: { readonly rate: number; now(): { readonly elapsedMs: number } };
}

/**
 * Checks that a quorum's promises outlast each extension of leases. It is stated in the form that also holds across
 * reconfigs: the voters without such a promise are no quorum. A stopped voter counts with its last promises.
 */
export class LeaseInvariant {
  /** The latest process of each machine. */
  readonly #latest = new Map<ClockedMember, Peer>();
  /** Processes that started on a replaced disk, and so cannot know of earlier promises. */
  readonly #wiped = new WeakSet<Peer>();

  /** Call it after every step of any member. Returns a description of the violation, if there is one. */
  check(members: readonly ClockedMember[]): string | undefined {
    for (const member of members) {
      const { peer } = member;
      const previous = this.#latest.get(member);
      if (peer === undefined || peer === previous) continue;
      const hadData = previous !== undefined && (previous.acceptedEpoch > 0 || this.#wiped.has(previous));
      if (hadData && peer.acceptedEpoch === 0) this.#wiped.add(peer);
      this.#latest.set(member, peer);
    }
    for (const member of members) {
      const { peer } = member;
      const extendedMs = peer === undefined ? 0 : leftMs(member, peer.promises.extension.untilMs);
      const violation = extendedMs > 0 ? this.#checkExtension(peer!, extendedMs) : undefined;
      if (violation !== undefined) return violation;
    }
    return undefined;
  }

  #checkExtension(holder: Peer, extendedMs: number): string | undefined {
    const bound = new Set([holder.sid]);
    for (const [member, peer] of this.#latest)
      if (this.#wiped.has(peer) || leftMs(member, peer.promises.endFor(holder.sid)) >= extendedMs)
        bound.add(peer.sid);
    for (const { sid, view } of this.#latest.values()) {
      if (bound.has(sid) || view.committed.version < holder.view.committed.version) continue;
      const unbound = [...votersOf(view)].filter((each) => !bound.has(each));
      if (unbound.includes(sid) && containsAllQuorums(view, new Set(unbound)))
        return `the leases of server ${holder.sid} last ${Math.round(extendedMs)} ms, longer than the promises of the quorum ${unbound}`;
    }
    return undefined;
  }
}

/** The real time until a moment on the member's clock. */
function leftMs({ clocks }: ClockedMember, untilMs: number): number {
  return (untilMs - clocks.now().elapsedMs) / clocks.rate;
}
