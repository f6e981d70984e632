/**
 * The limits of the back end. They keep visitors from taking a server's memory or time; docs/reference/limits.md lists them.
 */
export const LIMITS = {
  /** ZooKeeper sessions for anonymous visitors, and as many again for operators. */
  sessionsMax: 32,
  anonymousIdleMs: 30_000,
  operatorIdleMs: 30 * 60_000,
  signInLifetimeMs: 12 * 3_600_000,
  /** How often the password of each sign-in is checked again. */
  passwordCheckMs: 30_000,
  /** Failed sign-ins of one address in a minute: as one user, and as all users together. */
  signInFailuresMax: 10,
  addressSignInFailuresMax: 100,
  /** Searches, exports and deletions at the same time. */
  walksMax: 4,
  /** Readings of applications at the same time. Open pages start them, so they must not use up the walks. */
  readingsMax: 16,
  /** A search text or session filter. It is compared with every znode or session, so its length multiplies the work. */
  searchCharsMax: 250,
  childrenMax: 500_000,
  /** What a copy, a move, a restore or a recursive ACL change holds in memory. */
  subtreeZnodesMax: 100_000,
  subtreeBytesMax: 64 * 1024 * 1024,
  /** The data of all znodes of one `read` call. */
  readBytesMax: 8 * 1024 * 1024,
  writeBodyBytesMax: 8 * 1024 * 1024,
  readBodyBytesMax: 2 * 1024 * 1024,
  /** Znodes on one page of the history view. */
  rowsMax: 500,
  changesMax: 2_000,
} as const;
