import type { Checker, Facts, Observation } from "../observe/observation.ts";

/** After the faults, every metric is a number, and the gauges of the data agree with the committed txns. */
export class Metrics implements Checker {
  readonly name = "metrics";
  readonly kinds = ["measured"] as const;

  see(seen: Observation, { expected }: Facts): string | undefined {
    if (seen.kind !== "measured") return undefined;
    const { server, values } = seen;
    for (const [name, value] of values) {
      if (!Number.isFinite(value)) return `server ${server} reports ${name} as ${value}`;
    }
    const gauges = {
      // As in Apache, the root counts twice.
      znode_count: expected.tree.nodeCount + 1,
      ephemerals_count: expected.tree.ephemeralCount,
      global_sessions: expected.sessions.size,
      digest_mismatches_count: 0,
    };
    for (const [name, value] of Object.entries(gauges)) {
      if (values.get(name) !== value)
        return `server ${server} reports ${name} as ${values.get(name)}, not ${value}`;
    }
    return undefined;
  }
}
