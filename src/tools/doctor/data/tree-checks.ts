import { Buffer } from "node:buffer";
import type { Config } from "../../../config/config.ts";
import { schema } from "../../../config/schema.ts";
import { UNKNOWN_ACL } from "../../../core/tree/acl-cache.ts";
import type { DataTree } from "../../../core/tree/data-tree.ts";
import type { Database } from "../../../core/tree/database.ts";
import { NO_NODE, type NodeRef } from "../../../core/tree/tree-types.ts";
import type { Check } from "../../../monitor/health/check.ts";
import { condition } from "../../../monitor/health/conditions.ts";
import { CONFIG_PATH, QUOTA_PATH } from "../../../protocol/path.ts";
import { NO_QUOTA, parseQuota } from "../../../protocol/quota-text.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { isDigestId } from "../config/host-checks.ts";

/** A recovered tree. */
export interface TreeFacts {
  readonly database: Database;
  readonly tree: DataTree;
  readonly nodes: readonly NodeRef[];
  /** Each distinct ACL, with the first path that has it. */
  readonly acls: readonly (readonly [acl: readonly ACL[], path: string])[];
  /** 80 % of jute.maxbuffer. */
  readonly largeBytes: number;
  readonly config: Config | undefined;
}

/** The permission bits WRITE and ADMIN. */
const MAY_CHANGE = 2 | 16;

/** The checks of znodes, ACLs and quotas. They name paths, but never show data or identities. */
export const TREE_CHECKS: readonly Check<TreeFacts>[] = [
  {
    id: "znode-near-limit",
    level: "warning",
    when: "The data of a znode is above 80 % of jute.maxbuffer.",
    meaning: "Beyond the limit, its writer loses the connection at every attempt, without a clear error.",
    fix: "Split or compress the value, or raise jute.maxbuffer on all servers and clients.",
    find: ({ tree, nodes, largeBytes }) =>
      nodes
        .filter((node) => tree.dataLength(node) > largeBytes)
        .map((node) => `${tree.pathOf(node)} has ${tree.dataLength(node)} bytes.`),
  },
  {
    ...condition("children-near-limit"),
    find: ({ tree, nodes, largeBytes }) =>
      nodes
        .filter((node) => tree.numChildren(node) > 0 && listBytes(tree.childNames(node)) > largeBytes)
        .map((node) => `${tree.pathOf(node)} has ${tree.numChildren(node)} children.`),
  },
  {
    id: "ephemerals-near-limit",
    level: "warning",
    when: "The paths of one session's ephemerals are above 80 % of jute.maxbuffer.",
    meaning:
      "Apache lists them in one transaction when the session ends. If that is too large, the ensemble fails.",
    fix: "Make that client delete ephemerals before it stops, and spread them over several sessions.",
    find: ({ tree, database, largeBytes }) =>
      [...database.sessions.values()].map(
        ({ id }) =>
          listBytes(tree.ephemeralsOf(id)) > largeBytes &&
          `Session ${id} owns ${tree.ephemeralsOf(id).length} ephemerals.`,
      ),
  },
  {
    ...condition("sequence-near-overflow"),
    find: ({ tree, nodes }) =>
      nodes
        .filter((node) => tree.cversion(node) > 2e9 || tree.cversion(node) < -1)
        .map((node) => `The counter of ${tree.pathOf(node)} is ${tree.cversion(node)}.`),
  },
  {
    id: "ephemerals-orphaned",
    level: "warning",
    when: "An ephemeral znode belongs to a session that does not exist.",
    meaning:
      "It does not expire while the server runs, so a lock or a registration stays for a client that is gone.",
    fix: "Delete the znode, and check that it is gone on every member.",
    find: ({ tree, database }) =>
      database.deadSessions().map((id) => `${tree.ephemeralsOf(id)[0]} belongs to session ${id}.`),
  },
  {
    id: "ttl-znodes-disabled",
    level: "error",
    when: "There are TTL znodes, but extendedTypesEnabled is off.",
    meaning: "Apache deletes these znodes when it starts. Menagerie keeps them, but they never expire.",
    fix: "Set extendedTypesEnabled=true on all servers.",
    find: ({ tree, config }) =>
      config !== undefined &&
      [...tree.ephemeralOwners()].map(
        (owner) => tree.isStrandedTtlOwner(owner) && `${tree.ephemeralsOf(owner)[0]} has a TTL.`,
      ),
  },
  {
    id: "acl-lost",
    level: "error",
    when: "A znode refers to an ACL that the snapshot does not hold.",
    meaning: "Clients of this server cannot use the znode.",
    fix: "On Menagerie, set its ACL again as the super user. On Apache, let the member fetch the leader's data.",
    find: ({ acls }) => acls.map(([acl, path]) => acl === UNKNOWN_ACL && `The ACL of ${path} is missing.`),
  },
  {
    id: "acl-scheme-unavailable",
    level: "warning",
    when: "An ACL has only schemes that this configuration does not provide.",
    meaning: "No ordinary client of this server can get access to the znode.",
    fix: "Enable the authProvider or the TLS port for that scheme, or change the ACL as the super user.",
    find: ({ acls, config }) => {
      if (config === undefined) return false;
      const schemes: (string | null)[] = [
        ...config.auth.schemes,
        ...(config.auth.saslLogin === null ? [] : ["sasl"]),
      ];
      return acls.map(
        ([acl, path]) =>
          acl !== UNKNOWN_ACL &&
          acl.length > 0 &&
          !acl.some(({ id }) => schemes.includes(id.scheme)) &&
          `${path} needs the scheme ${acl[0]!.id.scheme}.`,
      );
    },
  },
  {
    id: "acl-plain-password",
    level: "warning",
    when: "A digest ACL holds something other than a hash.",
    meaning: "The ACL contains the plain password. It grants no access, and it is readable in all backups.",
    fix: "Choose a new password, and set the ACL with its hash, as the super user if necessary.",
    find: ({ acls }) =>
      acls.map(
        ([acl, path]) =>
          acl.some(({ id }) => id.scheme === "digest" && !isDigestId(id.id ?? "")) &&
          `${path} has such an ACL.`,
      ),
  },
  {
    id: "reconfig-open",
    level: "warning",
    when: "Everybody may change /zookeeper/config, and reconfig is not known to be off.",
    meaning: "Any client can remove members or add a server of its own.",
    fix: "Leave world:anyone only the right to read that znode.",
    find: ({ tree, config }) =>
      config?.ensemble.allowsReconfig !== false &&
      tree.lookup(CONFIG_PATH) !== NO_NODE &&
      tree
        .acl(tree.lookup(CONFIG_PATH))
        .some(({ id, perms }) => id.scheme === "world" && (perms & MAY_CHANGE) !== 0) &&
      `world:anyone may change ${CONFIG_PATH}.`,
  },
  {
    ...condition("quota-nearly-used"),
    find: ({ tree }) =>
      quotasOf(tree).flatMap(({ path, limits = NO_QUOTA, used = NO_QUOTA }) => [
        usageText(path, used.count, Math.max(limits.count, limits.countHardLimit), "znodes"),
        usageText(path, used.bytes, Math.max(limits.bytes, limits.byteHardLimit), "bytes"),
      ]),
  },
  {
    id: "quota-malformed",
    level: "warning",
    when: "The limits of a quota cannot be parsed.",
    meaning: "Apache fails every create in that subtree. Menagerie applies no limit.",
    fix: "Delete its znodes below /zookeeper/quota, and set the quota again with setquota.",
    find: ({ tree }) =>
      quotasOf(tree).map(({ path, limits }) => limits === undefined && `The quota of ${path} is malformed.`),
  },
  {
    ...condition("quota-not-enforced"),
    find: ({ tree, config }) =>
      config?.tree.enforcesQuota === false &&
      quotasOf(tree).map(
        ({ path, limits = NO_QUOTA }) =>
          Math.max(limits.countHardLimit, limits.byteHardLimit) >= 0 && `${path} has a hard quota.`,
      ),
  },
  {
    id: "quota-orphaned",
    level: "advice",
    when: "There is a quota for a path that does not exist.",
    meaning: "It will apply to whoever creates that path again, and it prevents quotas above and below it.",
    fix: "Remove it with delquota.",
    find: ({ tree }) =>
      quotasOf(tree).map(({ path }) => tree.lookup(path) === NO_NODE && `${path} does not exist.`),
  },
];

/** Walks the tree once, without recursion, because a tree can be deeper than the stack. */
export function treeFacts(database: Database, config: Config | undefined): TreeFacts {
  const { tree } = database;
  const nodes = [tree.lookup("/")];
  const acls = new Map<number, TreeFacts["acls"][number]>();
  for (const node of nodes) {
    if (!acls.has(tree.aclId(node))) acls.set(tree.aclId(node), [tree.acl(node), tree.pathOf(node)]);
    for (const name of tree.childNames(node)) nodes.push(tree.child(node, name));
  }
  const largeBytes =
    0.8 * (config?.requests.juteMaxBufferBytes ?? schema.requests.juteMaxBufferBytes.default);
  return { database, tree, nodes, acls: [...acls.values()], largeBytes, config };
}

/** The size of a list of strings on the wire. */
function listBytes(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + 4 + Buffer.byteLength(text), 4);
}

function quotasOf(tree: DataTree) {
  return [...tree.quota.prefixes].map((path) => {
    const [limits, used] = ["zookeeper_limits", "zookeeper_stats"]
      .map((name) => tree.lookup(`${QUOTA_PATH}${path}/${name}`))
      .map((node) => (node === NO_NODE ? NO_QUOTA : parseQuota(tree.data(node))));
    return { path, limits, used };
  });
}

function usageText(path: string, used: number, limit: number, unit: string): string | false {
  return limit >= 0 && used > 0.9 * limit && `${path} uses ${used} of ${limit} ${unit}.`;
}
