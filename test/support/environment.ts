/** For processes that contact no registry. Parsing a machine's extra CAs can take longer than the rest of Node's startup. */
export const NO_EXTRA_CAS = { NODE_EXTRA_CA_CERTS: "" };

/** Node's flags for short-lived test processes, in which inlining costs more processor time than it saves. */
export const CHEAP_COMPILER = ["--no-turbo-inlining"];
