// The dashboard's pages use this file too, so it must not depend on Node.js.

/** What every command that recreates znodes tells its user. No request can set a version. */
export const VERSIONS_NOTE =
  "The versions of recreated znodes start again at 0, and so do counters that are kept in them, such as Kafka's broker ids and the attempts of a job";
