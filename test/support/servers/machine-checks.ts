/** The doctor's checks that describe the test machine, and not the ensemble. */
export const OF_THE_MACHINE = [
  "data-in-tmp",
  "data-in-memory",
  "data-in-container-layer",
  "disk-nearly-full",
  "server-disk-nearly-full",
  "fsync-slow",
  "writes-slow",
  "reads-slow",
  "server-behind",
  "runs-as-root",
  // A log can be read in the middle of a write.
  "log-torn",
].join(",");
