import type { HostFiles } from "./directory/ensemble-files.ts";
import { withoutSecret } from "./host-changes.ts";
import { settingsAmong } from "./host-state.ts";

const NOT_TRUE = "(?!true$)";
/** The settings that admit or risk more than those of `init` do, as `key=value` with an empty value for a deletion. */
const OPENINGS: readonly (readonly [setting: string, effect: string])[] = [
  ["clientPort=.|client.portUnification=true", "admits clients without TLS or a certificate"],
  ["ssl.clientAuth=(none|want)", "admits clients without a certificate"],
  [
    `sslQuorum=${NOT_TRUE}|portUnification=true|ssl.quorum.clientAuth=(none|want)`,
    "admits servers without a certificate",
  ],
  [`ssl.quorum.(client)?hostnameVerification=false`, "lets any member's certificate claim any id"],
  [
    `admin.(forceHttps|needClientAuth)=${NOT_TRUE}|admin.portUnification=true`,
    "opens the admin port to callers without a certificate",
  ],
  ["admin.publishedOnLoopback=true", "lets any caller claim to be on the server's machine"],
  ["admin.admitAllCallers=true", "lets any caller download or replace the data"],
  [
    "metricsProvider.(httpPort=\\d|ssl.need.client.auth=false)",
    "publishes the metrics without a certificate",
  ],
  ["skipACL=(yes|true)", "turns off all ACLs"],
  ["(\\w+\\.)?super(User|Digest|Password)[^=]*=.", "names a user who bypasses all ACLs"],
  [
    `(enforce.auth.enabled|sessionRequireClientSASLAuth|quorum.auth.\\w+RequireSasl)=${NOT_TRUE}`,
    "requires no login",
  ],
  ["ssl.(quorum.)?(server.)?trustStore.location=", "changes which CAs are trusted"],
  ["ssl.(quorum.)?crl.location=$", "admits revoked certificates"],
  ["ssl.metricsOnlySubject=$", "lets the certificate for Prometheus change znodes"],
  ["4lw.commands.whitelist=.*(\\*|dump|wch[cp]|envi)", "shows paths or the environment to every client"],
  ["forceSync=no", "lets a power failure lose acknowledged writes"],
];

/** What the plan says about a change of a host's files that opens access or risks data. */
export function accessWarnings(before: HostFiles, after: HostFiles): string[] {
  const old = effectiveSettings(before);
  const next = effectiveSettings(after);
  return [...new Set([...old.keys(), ...next.keys()])].flatMap((key) => {
    if (old.get(key) === next.get(key)) return [];
    const line = `${key}=${next.get(key) ?? ""}`;
    const effect = OPENINGS.find(([setting]) => new RegExp(`^(${setting})`, "i").test(line))?.[1];
    return effect === undefined
      ? []
      : `${next.has(key) ? withoutSecret(line) : `deleting ${key}`} ${effect}.`;
  });
}

/** What the plan says about a change of the backups' password. */
export function passwordWarnings(before: HostFiles, after: HostFiles, configDir: string): string[] {
  const [old, next] = [before, after].map((files) => {
    const settings = settingsAmong(files);
    const path = settings.get("backup.passwordFile") || undefined;
    return {
      location: settings.get("backup.to"),
      password: path && (files[path.replace(`${configDir}/`, "")] ?? path),
    };
  });
  if (!old!.location || old!.password === next!.password) return [];
  return [
    next!.password === undefined && "new backups will not be encrypted.",
    old!.password !== undefined &&
      "the existing backups need the old password, which the host keeps in /etc/zookeeper.apply/backup-passwords.",
    old!.location === next!.location &&
      `backups will fail while ${old!.location} has any from before this change of the password. Choose a new backup.to.`,
  ].filter((line) => line !== false);
}

/** The settings of zoo.cfg, and the system properties in the other files. */
function effectiveSettings(files: HostFiles): Map<string, string> {
  const text = Object.values(files)
    .join("\n")
    .replace(/^\s*#.*/gm, "");
  const properties = [...text.matchAll(/-Dzookeeper\.([\w.]+)=([^\s"']*)/g)].map(
    ([, key, value]) => [key!, value!] as const,
  );
  return new Map([...properties, ...settingsAmong(files)]);
}
