/** Decides which sets of servers are quorums (quorum-protocol 2.8), independently of the production code. */
export interface QuorumRule {
  /** Sids of participants, ascending. */
  readonly voters: readonly number[];
  /** Every `server.N=` line by sid. */
  readonly lines: ReadonlyMap<number, string>;
  /** Whether these servers form a quorum. Non-voters are ignored. */
  isQuorum(servers: Iterable<number>): boolean;
  /** A server's weight, which is always 1 with majority quorums. */
  weightOf(server: number): number;
}

/** Builds the rule from the server, group and weight lines of a configuration, and ignores all other lines. */
export function quorumRuleOf(text: string): QuorumRule {
  const lines = new Map<number, string>();
  const groups: number[][] = [];
  const weights = new Map<number, number>();
  for (const line of text.split("\n")) {
    const [, kind, id, value] = /^(server|group|weight)\.(\d+)=(.*)$/.exec(line) ?? [];
    if (kind === "server") lines.set(Number(id), line);
    else if (kind === "group") groups.push(value!.split(":").map(Number));
    else if (kind === "weight") weights.set(Number(id), Number(value));
  }
  const voters = [...lines]
    .filter(([, line]) => !line.split(";")[0]!.endsWith(":observer"))
    .map(([server]) => server)
    .sort((a, b) => a - b);
  if (groups.length === 0) {
    return {
      voters,
      lines,
      weightOf: () => 1,
      isQuorum: (servers) => present(servers, voters).length * 2 > voters.length,
    };
  }
  const weightOf = (server: number): number => weights.get(server) ?? 1;
  const totalWeight = (servers: readonly number[]): number =>
    servers.reduce((sum, server) => sum + weightOf(server), 0);
  // An observer adds to its group's total weight, but never contributes to a quorum.
  const heavy = groups.filter((group) => totalWeight(group) > 0);
  return {
    voters,
    lines,
    weightOf,
    isQuorum(servers) {
      const there = present(servers, voters);
      const won = heavy.filter(
        (group) => totalWeight(there.filter((server) => group.includes(server))) * 2 > totalWeight(group),
      );
      return won.length * 2 > heavy.length;
    },
  };
}

function present(servers: Iterable<number>, voters: readonly number[]): number[] {
  const set = new Set(servers);
  return voters.filter((server) => set.has(server));
}
