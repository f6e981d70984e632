/** The limits of what the monitor reads from servers. docs/reference/limits.md lists them. */
export const MONITOR_LIMITS = {
  /** Above this many ephemerals or watches, their list is not requested from a server. */
  listedPathsMax: 100_000,
  /** Sessions in a list, and paths in each list of one session. */
  rowsMax: 500,
  /** Sessions in the list of one znode's watchers. */
  watchersMax: 50,
  /** The sessions of one list whose names are checked against the ACLs. Further ones have no name. */
  namedMax: 1_000,
  /** A longer list of members is not followed. */
  membersMax: 255,
  memberTimeoutMs: 4_000,
} as const;
