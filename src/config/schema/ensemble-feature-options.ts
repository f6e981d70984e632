import { ENSEMBLE_LATER, named, type OptionSection, passThrough } from "../option.ts";
import { text } from "../text-type.ts";
import { bool, integer } from "../value-type.ts";

/** Two keys for the same setting. `observer.syncEnabled` overrides `syncEnabled`. */
export const observersPersistOptions = {
  /** Whether observers write logs and snapshots. */
  syncEnabled: named({
    key: "syncEnabled",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.4.6",
  }),
  /** Overrides `syncEnabled`. */
  observerSyncEnabled: passThrough<boolean | null>({
    key: "observer.syncEnabled",
    type: bool(),
    default: null,
    defaultText: "= syncEnabled",
    importance: "should",
    since: "3.4.6",
  }),
} satisfies OptionSection;

const multiAddress = { since: "3.6" } as const;

/** Several addresses for one server. */
export const multiAddressOptions = {
  /** Allow several addresses in a `server.N` line. This changes the quorum handshake. */
  isEnabled: named({
    key: "multiAddress.enabled",
    properties: ["zookeeper.multiAddress.enabled"],
    type: bool(),
    default: false,
    ...multiAddress,
  }),
  /** Probe which of the addresses can be reached. */
  checksReachability: named({
    key: "multiAddress.reachabilityCheckEnabled",
    properties: ["zookeeper.multiAddress.reachabilityCheckEnabled"],
    type: bool(),
    default: true,
    ...multiAddress,
    effect: ENSEMBLE_LATER,
  }),
  /** The time limit for probing an address. */
  reachabilityTimeoutMs: named({
    key: "multiAddress.reachabilityCheckTimeoutMs",
    properties: ["zookeeper.multiAddress.reachabilityCheckTimeoutMs"],
    type: integer("ms", { min: 1 }),
    default: 1000,
    ...multiAddress,
    effect: ENSEMBLE_LATER,
  }),
} satisfies OptionSection;

const sasl = { importance: "should", since: "3.4.10" } as const;

/** SASL between servers. */
export const quorumSaslOptions = {
  /** Accept SASL logins from other servers. */
  isEnabled: named({
    key: "quorum.auth.enableSasl",
    type: bool(),
    default: false,
    ...sasl,
  }),
  /** Reject servers that have not authenticated. */
  serverRequires: named({
    key: "quorum.auth.serverRequireSasl",
    type: bool(),
    default: false,
    ...sasl,
  }),
  /** Log in with SASL when connecting to another server. */
  learnerRequires: named({
    key: "quorum.auth.learnerRequireSasl",
    type: bool(),
    default: false,
    ...sasl,
  }),
  /** The section of the JAAS file for the connecting side. */
  learnerSection: named({
    key: "quorum.auth.learner.saslLoginContext",
    type: text("name"),
    default: "QuorumLearner",
    ...sasl,
  }),
  /** The section of the JAAS file for the accepting side. */
  serverSection: named({
    key: "quorum.auth.server.saslLoginContext",
    type: text("name"),
    default: "QuorumServer",
    ...sasl,
  }),
  /** The principals of the servers have the canonical names of the hosts in the `server.N` lines, which may be aliases. */
  canonicalizesHosts: passThrough({
    key: "kerberos.canonicalizeHostNames",
    type: bool(),
    default: false,
    since: "3.7",
  }),
  /** The Kerberos principal of the other servers. `_HOST` stands for the peer's host name. */
  kerberosServicePrincipal: named({
    key: "quorum.auth.kerberos.servicePrincipal",
    type: text("principal"),
    default: "zkquorum/localhost",
    ...sasl,
    importance: "rarely",
  }),
} satisfies OptionSection;
