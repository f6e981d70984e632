import type { LimitedTraffic } from "../../admin/top-traffic.ts";
import { OptionReader } from "../../config/option-reader.ts";
import type { FileSettings } from "../../config/settings.ts";
import { ignoreFailure, queryCommand } from "../commands.ts";
import type { Member } from "../member.ts";
import { MemberMonitor } from "../member-monitor.ts";
import { HIDDEN, readSettings } from "../read-settings.ts";
import { readTraffic } from "../read-traffic.ts";
import {
  isApache,
  readMembership,
  readPairs,
  type ServerReport,
  withCachedResponses,
} from "../server-state.ts";
import { type ConnectionRow, readConnections } from "../sessions/read-sessions.ts";
import type { MemberFacts, ReportedSetting } from "../types.ts";
import { type OptionValues, optionValues } from "./option-values.ts";

const JVM_PROPERTY = /^(com\.sun\.management\.jmxremote\.port$|java\.security\.|jdk\.net\.hosts\.file$)/;

/** All that a server reports about itself. */
export interface ServerDetails extends MemberFacts, ServerSetup {}

/** The facts that change slowly or are costly to read. What a server does not report is empty or undefined. */
export interface ServerSetup
  extends Pick<ServerReport, "membership">,
    Pick<MemberMonitor, "wordFailures" | "adminFailure"> {
  /** True until it has been read. */
  readonly isPending?: true;
  readonly settings: FileSettings;
  /** The keys of the settings for which it uses the default. */
  readonly defaulted?: ReadonlySet<string>;
  /** The keys of the secrets that are set. They are not among the settings, because their values are not known. */
  readonly secrets?: ReadonlySet<string>;
  readonly options: OptionValues;
  readonly environment: ReadonlyMap<string, string>;
  /** The system properties of an Apache server that concern the JVM, such as a JMX port. */
  readonly jvmProperties: ReadonlyMap<string, string>;
  readonly connections: readonly ConnectionRow[] | undefined;
  /** The clients that a limit has held back during the last minute. */
  readonly limited?: readonly LimitedTraffic[] | undefined;
}

/** Reads the state of a server, and also its settings, environment and connections. */
export async function readDetails(member: Member): Promise<ServerDetails> {
  const monitor = new MemberMonitor(withCachedResponses(member));
  await monitor.refresh();
  return { ...monitor.facts, ...(await readSetup(monitor)) };
}

/** The setup of a server that has not been read. */
export function unknownSetup(): ServerSetup {
  return {
    isPending: true,
    membership: undefined,
    settings: new Map(),
    options: optionValues(new OptionReader(new Map(), new Map())),
    environment: new Map(),
    jvmProperties: new Map(),
    connections: undefined,
    wordFailures: new Map(),
    adminFailure: undefined,
  };
}

/** Reads the setup of a server whose monitor has a status. */
export async function readSetup(monitor: MemberMonitor): Promise<ServerSetup> {
  const state = monitor.status;
  const [{ settings: reported }, environment, membership, properties, traffic] = await Promise.all([
    readSettings(monitor),
    readPairs(monitor, "environment", "envi", "="),
    readMembership(monitor),
    isApache(state)
      ? queryCommand<object>(monitor.member, "system_properties").catch(ignoreFailure)
      : undefined,
    isApache(state) ? undefined : readTraffic([monitor]),
  ]);
  const settings = settingsOf(reported);
  // The list can be long, and matters only if one address could be near its limit.
  const limit = Number(settings.get("maxClientCnxns")?.value);
  const isFarFromLimit = limit === 0 || (state.numbers.num_alive_connections ?? limit) <= limit / 2;
  const connections = isFarFromLimit ? [] : await readConnections(monitor);
  return {
    membership,
    wordFailures: new Map(monitor.wordFailures),
    adminFailure: monitor.adminFailure,
    settings,
    defaulted: new Set(reported.filter(({ origin }) => origin === null).map(({ key }) => key)),
    secrets: new Set(reported.filter(({ value }) => value === HIDDEN).map(({ key }) => key)),
    options: optionValues(new OptionReader(settings, new Map())),
    environment,
    jvmProperties: new Map(Object.entries(properties ?? {}).filter(([name]) => JVM_PROPERTY.test(name))),
    connections,
    limited: traffic?.limited,
  };
}

function settingsOf(settings: readonly ReportedSetting[]): FileSettings {
  return new Map(
    settings.flatMap(({ key, value }) => {
      // Servers report the peer type as a number and a closed port as -1, neither of which is valid in a file.
      if (value === null || value === HIDDEN || key === "peerType" || (/Port$/.test(key) && value === "-1"))
        return [];
      return [[key, { key, value, origin: { kind: "entry" } }] as const];
    }),
  );
}

/** Whether the server was read through its AdminServer. Only those responses have the key `command`. */
export function hasAdminServer({ environment }: ServerDetails): boolean {
  return environment.has("command");
}
