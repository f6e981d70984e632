// What an action needs to know about a path, and cannot learn from ZooKeeper's requests. It reads a child that does
// not exist, so the query works below a chroot, and other servers return NONODE. The reply is JSON with a czxid of 0.

/** The names of those children. */
export const INSPECTIONS = {
  znode: ".menagerie-inspect-znode",
  policies: ".menagerie-inspect-policies",
  root: ".menagerie-inspect-root",
  summary: ".menagerie-inspect-acl",
  batch: ".menagerie-inspect-batch",
} as const;

export interface Inspections {
  readonly znode: ZnodeInspection;
  readonly policies: readonly SubtreePolicy[];
  /** The same for every path: whether any client may change the ACL of the server's `/`. */
  readonly root: { readonly isOpen: boolean };
  /** Null if the znode does not exist. There is none for a znode that the caller may not read, or with a large ACL. */
  readonly summary: ZnodeSummary | null;
  readonly batch: BatchInspection;
}

/** A znode without its data, as it was at one time. Unlike a getACL, this can be read in a multiRead. */
export interface ZnodeSummary extends Pick<ZnodeInspection, "mode" | "ttlMs"> {
  /** What a getACL returns, with each entry as `scheme:id:perms`. */
  readonly acl: readonly string[];
  readonly stat: Readonly<Record<"czxid" | "aversion" | "dataLength" | "numChildren", number>>;
}

/** What limits the requests for many znodes at or below a path. */
export interface BatchInspection {
  readonly requestBytesMax: number;
  /**
   * Whether a multi is checked as strictly as single writes. It is not if a quota applies, because its operations do
   * not see each other's usage, or if the leader is Apache's, which does not limit the size of a txn.
   */
  readonly isMultiSafe: boolean;
}

export interface ZnodeInspection {
  /** Whether its ACL lets the caller change that ACL. */
  readonly mayAdminister: boolean;
  readonly mode: "persistent" | "ephemeral" | "container" | "persistent-ttl";
  readonly ttlMs?: number | undefined;
}

/** An enforced rule or a quota whose subtree contains the inspected path, or lies below it. */
export interface SubtreePolicy {
  /** Such as `rule 3` or `a quota`. */
  readonly name: string;
  /** The top of its subtree, as a path on the server. */
  readonly top: string;
  /** Equal for two rules with the same effect, and for two quotas with the same limits. */
  readonly terms: string;
  readonly restrictsReads: boolean;
  readonly restrictsWrites: boolean;
  /** Whether the rules keep the caller from writing at `top`. */
  readonly deniesWrites: boolean;
  /** For a quota: whether this server has `enforceQuota`. */
  readonly isEnforced?: boolean;
}

const DECODER = new TextDecoder();

/** Decodes the reply to an inspection. A real znode with that name has a czxid. */
export function inspectionIn<Subject extends keyof Inspections>(reply: {
  readonly data: Uint8Array | null;
  readonly stat: { readonly czxid: number };
}): Inspections[Subject] | undefined {
  return reply.stat.czxid === 0 ? JSON.parse(DECODER.decode(reply.data!)) : undefined;
}
