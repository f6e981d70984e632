import type { QuorumSystem } from "./quorum-system.ts";

/**
 * The round trip from server `sid` to the furthest member of its nearest quorum.
 * @param roundTripMsTo returns undefined for a voter whose distance is not known
 * @returns undefined if the voters at known distances are no quorum, or if the server is one by itself
 */
export function quorumRoundTripMs(
  system: QuorumSystem,
  sid: number,
  roundTripMsTo: (other: number) => number | undefined,
): number | undefined {
  const reached = new Set([sid]);
  if (system.containsQuorum(reached)) return undefined;
  const nearestFirst = [...system.voters]
    .flatMap((other) => {
      const ms = other === sid ? undefined : roundTripMsTo(other);
      return ms === undefined ? [] : { other, ms };
    })
    .sort((a, b) => a.ms - b.ms);
  return nearestFirst.find(({ other }) => system.containsQuorum(reached.add(other)))?.ms;
}
