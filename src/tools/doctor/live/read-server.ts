import type { LimitedTraffic } from "../../../admin/top-traffic.ts";
import { OptionReader } from "../../../config/option-reader.ts";
import type { FileSettings } from "../../../config/settings.ts";
import { ignoreFailure, queryCommand } from "../../../monitor/commands.ts";
import type { Member } from "../../../monitor/member.ts";
import { MemberMonitor } from "../../../monitor/member-monitor.ts";
import { readSettings } from "../../../monitor/read-settings.ts";
import { readTraffic } from "../../../monitor/read-traffic.ts";
import {
  isApache,
  readPairs,
  type ServerReport,
  stateOf,
  withCachedResponses,
} from "../../../monitor/server-state.ts";
import { type ConnectionRow, readConnections } from "../../../monitor/sessions/read-sessions.ts";
import { type OptionValues, optionValues } from "../config/option-values.ts";

const JVM_PROPERTY = /^(com\.sun\.management\.jmxremote\.port$|java\.security\.)/;

/** All that a server reports about itself. What it does not report is empty or undefined. */
export interface ServerDetails extends ServerReport {
  readonly settings: FileSettings;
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
  const state = await stateOf(monitor);
  const [settings, environment, connections, properties, traffic] = await Promise.all([
    settingsOf(monitor),
    readPairs(monitor, "environment", "envi", "="),
    readConnections(monitor),
    isApache(state)
      ? queryCommand<object>(monitor.member, "system_properties").catch(ignoreFailure)
      : undefined,
    isApache(state) ? undefined : readTraffic([monitor]),
  ]);
  return {
    ...state,
    settings,
    options: optionValues(new OptionReader(settings, new Map())),
    environment,
    jvmProperties: new Map(Object.entries(properties ?? {}).filter(([name]) => JVM_PROPERTY.test(name))),
    connections,
    limited: traffic?.limited,
  };
}

async function settingsOf(monitor: MemberMonitor): Promise<FileSettings> {
  const { settings } = await readSettings(monitor);
  return new Map(
    settings.flatMap(({ key, value }) => {
      // Servers report the peer type as a number and a closed port as -1, neither of which is valid in a file.
      if (value === null || value === "***" || key === "peerType" || (/Port$/.test(key) && value === "-1"))
        return [];
      return [[key, { key, value, origin: { kind: "entry" } }] as const];
    }),
  );
}

/** Whether the server was read through its AdminServer. Only those responses have the key `command`. */
export function hasAdminServer({ environment }: ServerDetails): boolean {
  return environment.has("command");
}
