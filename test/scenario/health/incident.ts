/** A condition that has been provoked. */
export interface Incident {
  /** The ids of the conditions that each tool reports now. */
  reports(): Promise<Record<string, readonly unknown[]>>;
  removeCause(): unknown;
}

/** A title, the conditions that all tools must report, and how to provoke them. */
export type Row = readonly [title: string, ids: readonly string[], provoke: () => Promise<Incident>];
