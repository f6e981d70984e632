import type { OptionValues } from "./option-values.ts";

type Readers = Readonly<Record<string, (options: OptionValues) => number | boolean>>;

/** The timeouts that all members should share. */
export const TIMEOUTS: Readers = {
  tickTime: ({ sessions }) => sessions.tickTimeMs,
  initLimit: ({ ensemble }) => ensemble.initLimitTicks,
  syncLimit: ({ ensemble }) => ensemble.syncLimitTicks,
  minSessionTimeout: ({ sessions }) => sessions.timeoutMinMs,
  maxSessionTimeout: ({ sessions }) => sessions.timeoutMaxMs,
};

/** The options that decide whether a server accepts a request. */
export const FEATURES: Readers = {
  "jute.maxbuffer": ({ requests }) => requests.juteMaxBufferBytes,
  extendedTypesEnabled: ({ tree }) => tree.hasExtendedTypes,
  enforceQuota: ({ tree }) => tree.enforcesQuota,
  skipACL: ({ auth }) => auth.skipsAcl,
};
