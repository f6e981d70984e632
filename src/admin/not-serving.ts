/** The response of four-letter words and admin commands while no requests are served. */
export const NOT_SERVING = "This ZooKeeper instance is not currently serving requests";

/** Why a read-only server gives no snapshot and no backup. */
export const NO_QUORUM =
  "This server has no quorum, so it cannot determine which txns are committed: try again later";
