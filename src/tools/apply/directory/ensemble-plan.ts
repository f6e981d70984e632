import { join, resolve } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { parseIpAddress } from "../../../core/auth/ip-address.ts";
import type { Members } from "../../../core/quorum/membership.ts";
import { BadInputError } from "../../../monitor/health/check.ts";

/** The name of the administrator's certificate and folder. */
export const ADMIN = "admin";
/** The folders with the two CAs, in the layout of `menagerie certs`. */
export const CLIENT_CERTS = "certs";
export const QUORUM_CERTS = "quorum-certs";

/** The script that sends a host its current certificates. */
export const UPDATE_SCRIPT = "update-certs.sh";

/** The script that checks and installs the files on a host. */
export const HOST_SCRIPT = "install.sh";
/** On a host, and in the operator's directory, where it has the settings of all hosts. */
export const CONFIG_FILE = "zoo.cfg";
export const UNIT_FILE = "zookeeper.service";
/** The folder with the operator's other files for the hosts, which may be secret. */
export const EXTRA_FILES = "files";
export const CA_DAYS = 3650;
export const CERTIFICATE_DAYS = 365;

/** For each CA: its folder, the folder of its files on a host, the start of their keys in zoo.cfg, and its name. */
export const AUTHORITIES = [
  { source: CLIENT_CERTS, folder: "tls", prefix: "ssl", subject: "ZooKeeper clients" },
  { source: QUORUM_CERTS, folder: "quorum-tls", prefix: "ssl.quorum", subject: "ZooKeeper servers" },
] as const;

export type Authority = (typeof AUTHORITIES)[number];

/** The flags of the first `init`. The shared zoo.cfg overrides them. */
export interface SharedSettings {
  /** Null for the default. */
  readonly dataDir: string | null;
  readonly backupTo: string | null;
  readonly ports: Readonly<Record<(typeof PORT_NAMES)[number], number>>;
}

/** One server. */
export interface PlannedServer {
  readonly id: number;
  readonly name: string;
}

/** An ensemble, and the directory on this machine with its files. */
export interface EnsemblePlan extends SharedSettings {
  readonly directory: string;
  /** The members as they were last seen, and the hosts that are to join. */
  readonly hosts: readonly PlannedServer[];
  /** The hosts from `init --add` that have not been seen as voters yet. */
  readonly joining: readonly string[];
  /** What the ensemble is to be created from. Null once it exists, after which a server without data only joins. */
  readonly origin: "empty" | "backup" | null;
  /** Whether `apply` has taken over what was edited on the hosts before its first run. */
  readonly isAdopted: boolean;
  /** What the origin `backup` means, if not the newest backup in `backup.to` with its sessions. */
  readonly restore?:
    | {
        readonly from?: string | undefined;
        readonly branch?: string | undefined;
        readonly endsSessions?: boolean;
      }
    | undefined;
  /** The time of the latest change that this directory has seen on the hosts. */
  readonly changeMs?: number | undefined;
}

/** Where a server's files are when it runs. */
export interface HostPaths {
  readonly configDir: string;
  readonly dataDir: string;
  readonly dataLogDir?: string | undefined;
  readonly backupTo: string;
}

const PORT_NAMES = ["client", "quorum", "election", "admin", "metrics"] as const;
const LABEL = "[a-z\\d]([a-z\\d_-]*[a-z\\d])?";
const HOST_NAME = new RegExp(`^${LABEL}(\\.${LABEL})*$`);
const RESERVED = [
  ADMIN,
  CLIENT_CERTS,
  QUORUM_CERTS,
  "authority",
  "settings.json",
  "readme.txt",
  "admin.env",
  UPDATE_SCRIPT,
  "server-ids",
  "backups",
  "state.json",
  "change.json",
  CONFIG_FILE,
  EXTRA_FILES,
];
/** Anything else would need a different escape in zoo.cfg, the unit and the shell. */
const PLAIN_PATH = /^\/[\w./+@=,-]*$/;

/** Validates the flags. @throws BadInputError */
export function settingsOf(flags: { dataDir?: string; backupTo?: string; ports?: string }): SharedSettings {
  const { dataDir = null, backupTo = null, ports = "2281,2888,3888,8443,7443" } = flags;
  const numbers = ports.split(",").map((text) => (/^\d{1,5}$/.test(text) ? Number(text) : 0));
  if (
    numbers.length !== 5 ||
    new Set(numbers).size !== 5 ||
    numbers.some((port) => port < 1024 || port > 65_535)
  )
    throw new BadInputError(
      `--ports needs five different ports from 1024 to 65535: ${PORT_NAMES.join(", ")}.`,
    );
  for (const [flag, path] of [
    ["--data-dir", dataDir],
    ["--backup-to", backupTo?.replace(/^s3:\/(?=\/\w)/, "") ?? null],
  ] as const) {
    if (path !== null && (!PLAIN_PATH.test(path) || resolve(path) === resolve("/")))
      throw new BadInputError(
        `${flag} must be an absolute path below /, of letters, digits and the characters ._+@=,-`,
      );
  }
  const entries = PORT_NAMES.map((name, at) => [name, numbers[at]!]);
  return { dataDir, backupTo, ports: Object.fromEntries(entries) };
}

/** Validates the names of new hosts, and gives them the ids after `lastId`. @throws BadInputError */
export function newHosts(
  texts: readonly string[],
  existing: readonly PlannedServer[],
  lastId = 0,
): PlannedServer[] {
  const names = texts.map((text) => text.toLowerCase());
  const all = [...existing.map(({ name }) => name), ...names];
  const keys = all.map((name) => (name === "localhost" ? "127.0.0.1" : name));
  for (const [at, name] of names.entries()) {
    const isValid = /^[\d.]+$|:/.test(name)
      ? parseIpAddress(name) !== undefined && /^(\d+(\.\d+){3}|[\da-f]*:[\da-f:]+)$/.test(name)
      : HOST_NAME.test(name);
    if (!isValid || name.length > 253 || /^[0.:]+$/.test(name))
      throw new BadInputError(
        `${JSON.stringify(texts[at])} is not the name or address of a host. Ports belong in --ports.`,
      );
    if (RESERVED.includes(name))
      throw new BadInputError(
        `A host cannot be called ${name}, which is the name of another file. Use its full name.`,
      );
    if (keys.indexOf(keys[existing.length + at]!) < existing.length + at)
      throw new BadInputError(`${name} is in the ensemble already. Each server needs a host of its own.`);
  }
  if (all.some(isLoopback) && !all.every(isLoopback))
    throw new BadInputError(
      `The other hosts could not reach ${all.find(isLoopback)}. Use its name on the network.`,
    );
  if (lastId + names.length > 254) throw new BadInputError("Server ids end at 254.");
  return names.map((name, at) => ({ id: lastId + at + 1, name }));
}

/**
 * The plan of an ensemble that has been seen with these members.
 * @param cancelledIds hosts that are no longer to join
 * @throws BadInputError for a name that is unfit for a folder or for ssh
 */
export function withMembers(
  plan: EnsemblePlan,
  { servers }: Members,
  cancelledIds: readonly number[] = [],
): EnsemblePlan {
  const members = servers.map(({ id, addresses }) => ({ ...newHosts([addresses[0]!.host], [])[0]!, id }));
  const voters = members.filter((_, at) => servers[at]!.peerType === "participant").map(({ name }) => name);
  const joining = plan.hosts.filter(
    ({ id, name }) => plan.joining.includes(name) && !voters.includes(name) && !cancelledIds.includes(id),
  );
  const unlisted = joining.filter(
    ({ id, name }) => !members.some((each) => each.name === name || each.id === id),
  );
  const hosts = [...members, ...unlisted].sort((a, b) => a.id - b.id);
  return { ...plan, hosts, joining: joining.map(({ name }) => name), origin: null };
}

/** The name of a host's folders. Windows has no colon in file names. */
export function folderOf({ name }: Pick<PlannedServer, "name">): string {
  return name.replaceAll(":", "-");
}

/** A server on this machine uses its folder in place. Any other has the paths of the systemd unit. */
export function pathsOf({ directory, dataDir, backupTo }: EnsemblePlan, host: PlannedServer): HostPaths {
  if (!isLoopback(host.name))
    return {
      configDir: "/etc/zookeeper",
      dataDir: dataDir ?? "/var/lib/zookeeper",
      backupTo: backupTo ?? "/var/backups/zookeeper",
    };
  const folder = join(directory, folderOf(host));
  return {
    configDir: folder,
    dataDir: dataDir === null ? folder : join(dataDir, folderOf(host)),
    backupTo: backupTo ?? join(directory, "backups"),
  };
}

/** A host as it is written before a port. */
export function bracketed({ name }: PlannedServer): string {
  return name.includes(":") ? `[${name}]` : name;
}

/**
 * The value of a host's `server.N` line. Clients of Apache 3.9 that follow the configuration cannot parse a secure
 * client port, so only a host that joins later has one, which `reconfig` requires.
 */
export function serverLine(
  { ports }: SharedSettings,
  host: PlannedServer,
  role?: "observer" | "joining",
): string {
  const line = `${bracketed(host)}:${ports.quorum}:${ports.election}`;
  const client = `${isLoopback(host.name) ? `${bracketed(host)}:` : ""}${ports.client}`;
  return role === undefined ? line : `${line}${role === "observer" ? ":observer" : ""};;${client}`;
}
