/** Keys of zoo.cfg. */
export type Settings = Readonly<Record<string, string | number | boolean>>;

/** What a workload needs of its servers. */
export interface ClusterShape {
  readonly servers: number;
  /** The size of the big tree that they start with. Default: an empty directory. */
  readonly znodes?: number;
  /** If set, they have the configuration of `menagerie init` with this kind of client port. */
  readonly init?: "tls" | "plain";
  readonly settings?: Settings;
  /** Is called for each start of one of our servers, and returns the arguments to prepend to its command. */
  readonly launcher?: (() => readonly string[]) | undefined;
  /** Whether our servers measure the stalls of their event loop. */
  readonly hasStallProbe?: boolean;
  /** Whether they measure their allocations and garbage collections. */
  readonly hasGarbageProbe?: boolean;
}
