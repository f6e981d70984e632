import { type OptionSection, passThrough } from "../option.ts";
import { bool, integer } from "../value-type.ts";

/** The data tree. */
export const treeOptions = {
  /** Store a digest of the tree in transactions and snapshots, and verify it. */
  hasDigest: passThrough({
    key: "digest.enabled",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.6",
  }),
  /** Allow znodes with a time to live. */
  hasExtendedTypes: passThrough({
    key: "extendedTypesEnabled",
    type: bool(),
    default: false,
    importance: "must",
    since: "3.5.4",
  }),
  /** Read TTL znodes in the format of ZooKeeper 3.5.3. */
  emulates353TtlNodes: passThrough({
    key: "emulate353TTLNodes",
    type: bool(),
    default: false,
    since: "3.5.4",
  }),
  /** How often the server checks for empty containers and expired TTL znodes. */
  containerCheckIntervalMs: passThrough({
    key: "znode.container.checkIntervalMs",
    properties: ["znode.container.checkIntervalMs"],
    type: integer("ms", { min: 1 }),
    default: 60_000,
    importance: "should",
    since: "3.6",
  }),
  /** The maximum number of empty containers and expired TTL znodes deleted per minute. The default is no limit. */
  containersPerMinuteMax: passThrough({
    key: "znode.container.maxPerMinute",
    properties: ["znode.container.maxPerMinute"],
    type: integer("znodes", { min: 1 }),
    default: 2 ** 31 - 1,
    since: "3.6",
  }),
  /** A container that never had a child is deleted after this time. 0 keeps such containers. */
  containerNeverUsedMaxMs: passThrough({
    key: "znode.container.maxNeverUsedIntervalMs",
    properties: ["znode.container.maxNeverUsedIntervalMs"],
    type: integer("ms", { bits: 64, floor: 0 }),
    default: 0,
    importance: "should",
    since: "3.6",
  }),
  /** Enforce quotas: exceeding a hard limit fails the write, and exceeding a soft limit logs a warning. */
  enforcesQuota: passThrough({
    key: "enforceQuota",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.7",
  }),
  /** The maximum memory for the tree. Beyond it, writes that grow the tree fail; 0 means no limit. */
  memoryBytesMax: passThrough<number | null>({
    key: "treeMemoryLimit",
    type: integer("bytes", { min: 0, bits: 64 }),
    default: null,
    defaultText: "three quarters of the memory, less 160 MiB",
    importance: "should",
    since: "Menagerie 0.2",
  }),
} satisfies OptionSection;
