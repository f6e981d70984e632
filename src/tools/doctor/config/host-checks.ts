import { basename } from "node:path";
import type { Config } from "../../../config/config.ts";
import { hideSecrets } from "../../../config/hide-secrets.ts";
import { versionOfFileName } from "../../../config/membership.ts";
import type { FileSettings } from "../../../config/settings.ts";
import { sameMembers } from "../../../core/quorum/membership.ts";
import type { Check } from "../../../monitor/health/check.ts";
import { DATA_IN_TMP, PURGE_OFF } from "../../../monitor/unusual-settings.ts";
import { LOOPBACK_ADVICE } from "../../../server/startup/loopback-name.ts";
import { allowsEveryone, type HostMachine } from "../machine.ts";

/** A configuration that loads, and its environment. */
export interface HostFacts {
  readonly file: string;
  readonly bytes: Buffer;
  readonly settings: FileSettings;
  readonly config: Config;
  /** The names in the file's directory. */
  readonly siblings: readonly string[];
  readonly unresolvedHosts: readonly string[];
  readonly loopbackProblem: string | undefined;
  readonly machine: HostMachine;
}

/** The checks that need the file itself, because a running server does not report these things. */
export const HOST_CHECKS: readonly Check<HostFacts>[] = [
  {
    id: "config-encoding",
    level: "advice",
    when: "A byte order mark precedes the first key of the file.",
    meaning: "Menagerie reads the file. Apache ZooKeeper misses the first key.",
    fix: "Save the file as UTF-8 without a byte order mark.",
    find: ({ file, bytes }) => /^\ufeff\w/.test(bytes.toString()) && `${file} has a byte order mark.`,
  },
  {
    ...DATA_IN_TMP,
    level: "warning",
    when: "A data directory is below /tmp or /var/tmp, as in the sample configuration.",
    find: ({ config: { files } }) =>
      [files.dataDir, files.dataLogDir].map(
        (path) => /^(\/var)?\/tmp(\/|$)/.test(path) && `The data is in ${path}.`,
      ),
  },
  {
    ...PURGE_OFF,
    level: "advice",
    when: "autopurge.purgeInterval is not set.",
    find: ({ config }) => config.storage.purgeIntervalMs <= 0 && "Automatic purging is off.",
  },
  {
    id: "host-unresolved",
    level: "warning",
    when: "This machine cannot resolve the host of a server line.",
    meaning: "This server cannot connect to that member, and cannot follow it if it becomes leader.",
    fix: "Correct the name or its DNS record. In Kubernetes, set publishNotReadyAddresses on the service.",
    find: ({ unresolvedHosts }) => unresolvedHosts.map((host) => `${host} has no address.`),
  },
  {
    id: "own-host-loopback",
    level: "warning",
    when: "The host of this server's own line resolves only to loopback, and that of another member does not.",
    meaning: "The other members cannot connect to this server. Debian maps a machine's name to 127.0.1.1.",
    fix: `${LOOPBACK_ADVICE}.`,
    find: ({ loopbackProblem }) => loopbackProblem,
  },
  {
    id: "dynamic-file-outdated",
    level: "warning",
    when: "A dynamic file with a higher version lies beside the one in use.",
    meaning:
      "A deployment has probably overwritten zoo.cfg after a reconfig. The server starts with old members.",
    fix: "Compare both with /zookeeper/config, and point dynamicConfigFile at the current one.",
    find: ({ file, siblings, config: { ensemble } }) =>
      ensemble.allowsReconfig &&
      siblings
        .filter((name) => name.startsWith(`${basename(file)}.dynamic.`))
        .map(
          (name) =>
            versionOfFileName(name) > versionOfFileName(ensemble.dynamicConfigFile ?? "") &&
            `${name} is not in use.`,
        ),
  },
  {
    id: "reconfig-unfinished",
    level: "warning",
    when: "A .dynamic.next file proposes other members than the current ones.",
    meaning:
      "A reconfig was interrupted. The next leader may complete it, and then needs a quorum of both lists.",
    fix: "Start the servers of both lists, and read /zookeeper/config before you retire any of them.",
    find: ({
      file,
      config: {
        ensemble: { membership: current, lastSeenMembership: next },
      },
    }) =>
      current !== null &&
      next !== null &&
      next.version > current.version &&
      !sameMembers(current, next) &&
      `${file}.dynamic.next holds a change that was not committed here.`,
  },
  {
    id: "oracle-missing",
    level: "warning",
    when: "The file that oraclePath names does not exist.",
    meaning: "This server cannot go on alone when the other one fails.",
    fix: "Start the failure detector that writes the file, or correct the path.",
    find: ({ config: { ensemble }, machine }) =>
      ensemble.oraclePath !== null &&
      machine.stat(ensemble.oraclePath) === undefined &&
      `${ensemble.oraclePath} does not exist.`,
  },
  {
    id: "config-writable",
    level: "warning",
    when: "The mode of zoo.cfg lets every user write it.",
    meaning: "Any local user can become the super user at the next restart.",
    fix: "Run chmod o-w on the file.",
    find: ({ file, machine }) =>
      allowsEveryone("write", machine.stat(file)) && `Everybody may write ${file}.`,
  },
  {
    id: "secrets-readable",
    level: "warning",
    when: "The mode of a key store, a JAAS file or a file with passwords lets every user read it.",
    meaning: "A local user who can reach the file can act as this server or as its clients.",
    fix: "Run chmod o-r on the file. Replace the secrets if others use this machine.",
    find: (facts) =>
      secretFiles(facts).map(
        (path) => allowsEveryone("read", facts.machine.stat(path)) && `Everybody may read ${path}.`,
      ),
  },
  {
    id: "super-digest-malformed",
    level: "warning",
    when: "superDigest is not a user name and a Base64 hash.",
    meaning: "The super user cannot log in, which is usually noticed during an emergency.",
    fix: "Write user:HASH, where HASH is the Base64 digest of the text user:password.",
    find: ({ config: { auth } }) =>
      auth.superDigest !== null &&
      !isDigestId(auth.superDigest.reveal()) &&
      "The value of DigestAuthenticationProvider.superDigest holds no hash.",
  },
  {
    id: "quorum-unauthenticated",
    level: "advice",
    when: "The members use neither TLS nor SASL with each other.",
    meaning:
      "Anyone who can reach the quorum port can join as a server and read all data, regardless of ACLs.",
    fix: "Restrict the quorum and election ports with a firewall, or enable sslQuorum.",
    find: ({ config: { ensemble } }) =>
      ensemble.isDistributed &&
      !ensemble.hasTls &&
      !ensemble.sasl.isEnabled &&
      "sslQuorum and quorum.auth.enableSasl are both off.",
  },
  {
    id: "plain-port-beside-tls",
    level: "advice",
    when: "A plain client port is open on all addresses beside the secure one.",
    meaning: "Clients can avoid both the encryption and the check of their certificate.",
    fix: "Remove clientPort, or set clientPortAddress=127.0.0.1 to keep it for local probes.",
    find: ({ config: { clients } }) =>
      clients.securePort !== null &&
      clients.port !== null &&
      (clients.address ?? "0.0.0.0") === "0.0.0.0" &&
      `Port ${clients.port} accepts plain connections.`,
  },
];

/** Whether an identity of the digest scheme ends with a Base64 hash of at least 128 bits. */
export function isDigestId(id: string): boolean {
  return /:([A-Za-z0-9+/]{4}){5,}[A-Za-z0-9+/=]{4}$/.test(id);
}

function secretFiles({ file, settings, config: { auth, tls } }: HostFacts): string[] {
  const hasSecret = [...settings.values()].some(
    ({ key, value }) => value !== "" && hideSecrets(`${key}=`) !== `${key}=`,
  );
  const stores = [tls.client, tls.quorum].flatMap((each) => [
    each.keyStoreLocation,
    each.keyStorePasswordPath,
    each.clientKeyStoreLocation,
    each.clientKeyStorePasswordPath,
  ]);
  // A JAAS file for Kerberos alone holds no password.
  const logins = auth.saslLogin?.digestUsers.size ? [auth.jaasFile, auth.saslPasswordFile] : [];
  return [hasSecret ? file : null, ...logins, ...stores].filter((path) => path !== null);
}
