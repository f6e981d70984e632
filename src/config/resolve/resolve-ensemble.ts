import type { MembershipRules } from "../../core/quorum/build-membership.ts";
import {
  type Membership,
  type PeerType,
  parseVersion,
  type ServerSpec,
} from "../../core/quorum/membership.ts";
import { sharedAddress } from "../../core/quorum/shared-address.ts";
import { ZXID_ZERO } from "../../protocol/zxid.ts";
import type { EnsembleSettings } from "../config.ts";
import { showHidden } from "../config-error.ts";
import { fullPath } from "../full-path.ts";
import { noticesAboutDuplicates } from "../key-notices.ts";
import { readMembership, versionOfFileName } from "../membership.ts";
import { isEnsembleKey, type OptionReader } from "../option-reader.ts";
import { schema } from "../schema.ts";
import { type ConfigSources, type FileSettings, readSettings, type Setting } from "../settings.ts";
import { NO_QUORUM_LOGINS } from "./resolve-quorum-security.ts";

/** The number in `myid`. It is `none` without that file, and `invalid` if a problem with the file was reported. */
export type ServerId = number | "none" | "invalid";

/** What the ensemble part is resolved from. */
export interface EnsembleSources extends Omit<ConfigSources, "flags"> {
  /** Null if it is not set. The caller reports that. */
  readonly dataDir: string | null;
  readonly serverId: ServerId;
  readonly tickTimeMs: number;
  /** The options that `member.seeds` decides. */
  readonly implied?: Partial<
    Pick<EnsembleSettings, "allowsReconfig" | "allowsStandalone" | "dynamicConfigFile" | "bindRetries">
  >;
}

/** Reads the ensemble's options and lines, with the checks of configuration 1.5. Errors are reported to `reader`. */
export function resolveEnsemble(sources: EnsembleSources, reader: OptionReader): EnsembleSettings {
  const options = { ...reader.section(schema.ensemble), ...sources.implied };
  const multiAddress = reader.section(schema.multiAddress);
  const sasl = reader.section(schema.quorumSasl);
  const { syncEnabled, observerSyncEnabled } = reader.section(schema.observersPersist);
  const rules = { allowsSeveralAddresses: multiAddress.isEnabled, hasOracle: options.oraclePath !== null };
  const reported = reader.problems.length;
  const membership = readCurrent(sources, options.dynamicConfigFile, rules, reader);
  const isValid = reader.problems.length === reported;
  const lastSeenMembership = options.dynamicConfigFile === null ? null : readLastSeen(sources, rules, reader);
  const voters = membership?.servers.filter(({ peerType }) => peerType === "participant").length ?? 0;
  const observers = (membership?.servers.length ?? 0) - voters;
  // An ensemble that grows by itself passes through sizes that would get a warning.
  if (isValid && sources.implied === undefined && !reader.hasRejected("standaloneEnabled"))
    checkMembers(voters, observers, membership !== null, options.allowsStandalone, reader);
  const isDistributed = !options.allowsStandalone || voters > 1;
  if (isDistributed)
    checkDistributed(sources, membership, options.initLimitTicks, options.syncLimitTicks, reader);
  if (isDistributed && membership !== null)
    warnOfPreferredLeaders(options.preferredLeaders, membership, reader);
  const initLimitMs = options.initLimitTicks * sources.tickTimeMs;
  const syncLimitMs = options.syncLimitTicks * sources.tickTimeMs;
  return {
    ...options,
    dynamicConfigFile: options.dynamicConfigFile === null ? null : fullPath(options.dynamicConfigFile),
    membership,
    lastSeenMembership,
    isDistributed,
    peerType: resolvePeerType(options.peerType, membership, sources, reader),
    connectLimitTicks: options.connectLimitTicks === 0 ? options.initLimitTicks : options.connectLimitTicks,
    electionReadTimeoutMs: options.electionReadTimeoutMs < 0 ? syncLimitMs : options.electionReadTimeoutMs,
    waitForEpochMaxMs: options.waitForEpochMaxMs < 0 ? initLimitMs : options.waitForEpochMaxMs,
    observersPersist: observerSyncEnabled ?? syncEnabled,
    multiAddress,
    sasl,
    saslLogins: NO_QUORUM_LOGINS,
  };
}

/** The ensemble lines of the static file, or of the dynamic one that it names. */
function readCurrent(
  { configFile, settings, readFile }: EnsembleSources,
  dynamicFile: string | null,
  rules: MembershipRules,
  reader: OptionReader,
): Membership | null {
  const staticLines = memberLines(settings);
  if (dynamicFile === null) return readMembership(staticLines, ZXID_ZERO, rules, reader);
  for (const line of staticLines) {
    const advice = `Move the line into ${dynamicFile}, or remove dynamicConfigFile`;
    reader.reject(line, `parameter: ${line.key} must be in a separate dynamic config file`, { advice });
  }
  const bytes = readFile(dynamicFile);
  if (bytes === undefined) {
    reader.problems.push({
      reason: `Error processing ${dynamicFile}: ${dynamicFile} (No such file or directory)`,
      code: "dynamic-file-missing",
      key: "dynamicConfigFile",
      advice: "Correct the path; or remove the setting, and write the lines server.N into this file",
    });
    return null;
  }
  const dynamic = readSettings(dynamicFile, bytes);
  reader.notices.push(...noticesAboutDuplicates(dynamic, `${dynamicFile}: `));
  const lines = [...dynamic.values()];
  for (const line of lines) {
    if (line.key === "version") {
      const advice = "Remove the line: the name of the file ends with the version";
      reader.reject(line, "dynamic file shouldn't have version inside", { advice });
    } else if (!isEnsembleKey(line.key)) {
      const advice =
        showHidden(line.key) === line.key
          ? `Move the line into ${configFile ?? "the static configuration file"}`
          : "It contains an invisible character: type the line again";
      reader.reject(line, `Unrecognised parameter: ${line.key}`, { advice });
    }
  }
  // Apache accepts an empty file too. But it may have been truncated, which would split this server from its ensemble.
  if (lines.length === 0) {
    const message = `${dynamicFile} names no server: this one serves alone. If it belongs to an ensemble, stop it and copy that file from another member`;
    reader.notices.push({ level: "error", key: "dynamicConfigFile", message, code: "dynamic-file-empty" });
  }
  return readMembership(memberLines(dynamic), versionOfFileName(dynamicFile), rules, reader);
}

/** The proposal that was pending when the server stopped; it carries its version inside. */
function readLastSeen(
  sources: EnsembleSources,
  rules: MembershipRules,
  reader: OptionReader,
): Membership | null {
  if (sources.configFile === null) return null;
  const path = `${sources.configFile}.dynamic.next`;
  const bytes = sources.readFile(path);
  if (bytes === undefined) return null;
  const settings = readSettings(path, bytes);
  const line = settings.get("version");
  const version = line === undefined ? ZXID_ZERO : parseVersion(line.value);
  if (line !== undefined && version === undefined) {
    reader.reject(line, `For input string: "${line.value}"`, { allowed: "a hexadecimal number" });
  }
  return readMembership(memberLines(settings), version ?? ZXID_ZERO, rules, reader);
}

function memberLines(settings: FileSettings): Setting[] {
  return [...settings.values()].filter(({ key }) => isEnsembleKey(key));
}

function checkMembers(
  voters: number,
  observers: number,
  hasMembership: boolean,
  allowsStandalone: boolean,
  reader: OptionReader,
): void {
  const reject = (reason: string, advice: string) => reader.problems.push({ reason, advice });
  if (voters === 0) {
    if (!allowsStandalone) {
      const reason = "standaloneEnabled = false then number of participants should be >0";
      reject(reason, "Add a line server.N for every server, or remove standaloneEnabled");
    } else if (observers > 0) {
      const advice = "Remove :observer from the lines of the servers that may vote";
      reject("Observers w/o participants is an invalid configuration", advice);
    }
  } else if (voters === 1 && allowsStandalone) {
    if (observers > 0) {
      const advice = "Set standaloneEnabled=false, or add lines server.N of servers that may vote";
      reject("Observers w/o quorum is an invalid configuration", advice);
    }
    if (observers === 0 && hasMembership) {
      const message = "Invalid configuration, only one server specified (ignoring)";
      reader.notices.push({ level: "error", key: undefined, message, code: "single-server-line" });
    }
  } else if (voters <= 2) {
    reader.warn(
      undefined,
      "No server failure will be tolerated. You need at least 3 servers.",
      "voter-count",
    );
  } else if (voters % 2 === 0) {
    reader.warn(undefined, "Non-optimal configuration, consider an odd number of servers.", "voter-count");
  }
}

function checkDistributed(
  { serverId, dataDir, whyMissing }: EnsembleSources,
  membership: Membership | null,
  initLimitTicks: number,
  syncLimitTicks: number,
  reader: OptionReader,
): void {
  const missing = (key: string, usual: number): void =>
    reader.missing(key, { reason: `${key} is not set`, advice: `Add the line ${key}=${usual} (ticks)` });
  if (initLimitTicks === 0) missing("initLimit", 10);
  if (syncLimitTicks === 0) missing("syncLimit", 5);
  if (serverId === "none") {
    const ids = (membership?.servers ?? []).map(({ id }) => id);
    const id = ids.length === 1 ? String(ids[0]) : `the id of this server, one of ${ids.join(", ")},`;
    const path = fullPath(dataDir ?? "", "myid");
    const why = whyMissing?.(path);
    const advice = "Mount the disk that belongs there, or correct dataDir";
    if (why === undefined)
      reader.problems.push({
        reason: `myid file is missing: write ${id} into ${path}`,
        code: "myid-missing",
      });
    else reader.problems.push({ reason: `myid file is missing: ${why}`, advice, code: "myid-missing" });
  }
  warnOfSharedAddresses(membership?.servers ?? [], reader);
}

/** This is no error, because a reconfig may have removed a member, or may yet add it. */
function warnOfPreferredLeaders(ids: readonly number[], { servers }: Membership, reader: OptionReader): void {
  for (const sid of ids) {
    const peerType = servers.find(({ id }) => id === sid)?.peerType;
    if (peerType === "participant") continue;
    const why = peerType === undefined ? "is not a member" : "is an observer";
    reader.warn(
      "preferredLeaders",
      `preferredLeaders names server ${sid}, which ${why}, so that id is ignored`,
      "option-inactive",
    );
  }
}

/** Two servers cannot share an address, so one of them would never be reached. Apache accepts this silently. */
function warnOfSharedAddresses(servers: Membership["servers"], reader: OptionReader): void {
  for (const [at, server] of servers.entries()) {
    for (const other of servers.slice(at + 1)) {
      const address = sharedAddress(server, other) ?? sharedOnOneMachine(server, other);
      if (address === undefined) continue;
      reader.warn(
        `server.${other.id}`,
        `server.${server.id} and server.${other.id} have the same address ${address}: one of the lines is wrong`,
        "servers-share-address",
      );
    }
  }
}

/** Two servers with the same host, even 127.0.0.1, are on one machine, so they cannot share a port. */
function sharedOnOneMachine(a: ServerSpec, b: ServerSpec): string | undefined {
  const others = new Set(portsOf(b));
  return portsOf(a).find((port) => others.has(port));
}

function portsOf({ addresses, client, secureClient }: ServerSpec): string[] {
  const clients = [client, secureClient].flatMap((address) => (address === null ? [] : [address.port]));
  return addresses.flatMap(({ host, quorumPort, electionPort }) =>
    [quorumPort, electionPort, ...clients].map((port) => `${host.toLowerCase()}:${port}`),
  );
}

/** If `peerType` and this server's `server.N` line disagree, the line wins. */
function resolvePeerType(
  configured: PeerType,
  membership: Membership | null,
  { serverId, implied }: EnsembleSources,
  reader: OptionReader,
): PeerType {
  const listed = membership?.servers.find(({ id }) => id === serverId)?.peerType ?? "participant";
  if (listed !== configured && implied === undefined) {
    const roles = `(${listed.toUpperCase()}) doesn't match peerType (${configured.toUpperCase()})`;
    reader.warn(
      "peerType",
      `Peer type from servers list ${roles}. Defaulting to servers list.`,
      configured === "observer" ? "peer-type-mismatch" : "peer-type-omitted",
    );
  }
  return listed;
}
