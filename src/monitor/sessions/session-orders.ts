import type { SessionColumn, SessionSummary } from "../types.ts";

const KEYS: Readonly<Record<SessionColumn, (session: SessionSummary) => string | number | null | undefined>> =
  {
    state: ({ holdsUp, waitsFor, isDisconnected, leads }) =>
      holdsUp > 0 ? 3 + holdsUp : isDisconnected ? 3 : waitsFor > 0 ? 2 : Math.min(leads, 1),
    name: ({ name }) => name,
    address: ({ connection }) => connection?.address,
    server: ({ connection }) => connection?.member,
    rate: ({ connection }) => connection?.requestsPerS,
    connected: ({ connection }) => connection?.connectedMs,
    idle: ({ connection }) => connection?.idleMs,
    ephemerals: ({ ephemerals }) => ephemerals,
    watches: ({ watches }) => watches,
  };

/** Compares sessions by one column. Those without a value come last in both directions, and ids break ties. */
export function sessionComparator(
  order: SessionColumn,
  isDescending: boolean,
): (a: SessionSummary, b: SessionSummary) => number {
  const collator = new Intl.Collator("en", { numeric: true });
  return (a, b) => {
    const [x, y] = [KEYS[order](a), KEYS[order](b)];
    if (x == null || y == null) return Number(x == null) - Number(y == null) || (a.id < b.id ? -1 : 1);
    const difference = typeof x === "number" ? x - Number(y) : collator.compare(x, String(y));
    return (isDescending ? -difference : difference) || (a.id < b.id ? -1 : 1);
  };
}
