// Gives the Helm chart's `srvr.mjs` the reader of keys and certificates. Charts of other releases call it too.
export { withNamedFiles } from "../transport/dialling/named-files.ts";
