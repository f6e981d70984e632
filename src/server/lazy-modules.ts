/** Loaders for the code that most starts do not need. */
const DYNAMIC_IMPORTS = {
  dataRepair: () => import("./ensemble/repair/data-repair.ts"),
  quorumSecurity: () => import("./ensemble/security/quorum-security.ts"),
  feed: () => import("./feed/start-feed.ts"),
  history: () => import("./history/history-service.ts"),
};

export type LazyModules = Readonly<typeof DYNAMIC_IMPORTS>;

export interface ModulePorts {
  /** A host with a virtual clock passes modules that it has already loaded, because an import takes real time. */
  readonly modules?: LazyModules | undefined;
}

export function modulesOf({ modules }: ModulePorts): LazyModules {
  return modules ?? DYNAMIC_IMPORTS;
}
