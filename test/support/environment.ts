/** For processes that contact no registry. Parsing a machine's extra CAs can take longer than the rest of Node's startup. */
export const NO_EXTRA_CAS = { NODE_EXTRA_CA_CERTS: "" };
