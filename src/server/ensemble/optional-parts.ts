/**
 * The parts of a member that most starts do not need. Each is imported once. A host with a virtual clock loads them
 * beforehand, because an import takes real time.
 */

/** The repair of damaged data. */
export const loadDataRepair = once(() => import("./repair/data-repair.ts"));

/** TLS and SASL between servers. */
export const loadQuorumSecurity = once(() => import("./security/quorum-security.ts"));

function once<T>(load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | undefined;
  return () => (loading ??= load());
}
