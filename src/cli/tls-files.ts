// Gives the Helm chart's `srvr.mjs` the reader of keys and certificates. The chart of 0.10.0 calls it too.
export { withNamedFiles } from "../transport/dialling/named-files.ts";
