// Gives the Helm chart's `srvr.mjs` the reader of keys and certificates. The chart of the last release calls it too.
export { withNamedFiles } from "../transport/dialling/named-files.ts";
