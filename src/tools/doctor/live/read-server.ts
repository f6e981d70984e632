import { OptionReader } from "../../../config/option-reader.ts";
import type { FileSettings } from "../../../config/settings.ts";
import { type Membership, MembershipError } from "../../../core/quorum/membership.ts";
import { parseMembershipText } from "../../../core/quorum/membership-text.ts";
import { askCommand, askWord, notTold, pairsOf } from "../../../dashboard/members/ask.ts";
import { MemberMonitor } from "../../../dashboard/members/member-monitor.ts";
import { type ConnectionRow, readConnections } from "../../../dashboard/members/read-sessions.ts";
import { readSettings } from "../../../dashboard/members/read-settings.ts";
import type { MemberStatus } from "../../../dashboard/shared/api.ts";
import type { Member } from "../../../dashboard/site.ts";
import { type OptionValues, optionValues } from "../config/option-values.ts";

const JVM_PROPERTY = /^(com\.sun\.management\.jmxremote\.port$|java\.security\.)/;

/** The status of a server. Unlike in the dashboard, `numbers` has all values of `mntr`. */
export interface ServerState extends MemberStatus {
  readonly membership: Membership | undefined;
}

/** All that a server tells about itself. What it does not tell is empty or undefined. */
export interface ServerDetails extends ServerState {
  readonly settings: FileSettings;
  readonly options: OptionValues;
  readonly environment: ReadonlyMap<string, string>;
  /** The system properties of an Apache server that concern the JVM, such as a JMX port. */
  readonly jvmProperties: ReadonlyMap<string, string>;
  readonly connections: readonly ConnectionRow[] | undefined;
}

/** Reads the role, the counters and the membership of a server. One that does not answer is `unreachable`. */
export function readState(member: Member): Promise<ServerState> {
  return stateOf(new MemberMonitor(askingOnce(member)));
}

/** Reads the state of a server, and also its settings, environment and connections. */
export async function readDetails(member: Member): Promise<ServerDetails> {
  const monitor = new MemberMonitor(askingOnce(member));
  const state = await stateOf(monitor);
  const [settings, environment, connections, properties] = await Promise.all([
    settingsOf(monitor),
    pairs(monitor, "environment", "envi", "="),
    readConnections(monitor),
    isApache(state) ? askCommand<object>(monitor.member, "system_properties").catch(notTold) : undefined,
  ]);
  return {
    ...state,
    settings,
    options: optionValues(new OptionReader(settings, new Map())),
    environment,
    jvmProperties: new Map(Object.entries(properties ?? {}).filter(([name]) => JVM_PROPERTY.test(name))),
    connections,
  };
}

/** Whether the server accepts writes. */
export function isServing({ role }: MemberStatus): boolean {
  return ["leader", "follower", "observer", "standalone"].includes(role);
}

/** Whether the server is an Apache ZooKeeper, and if `before` is given, an earlier release than that. */
export function isApache({ version }: MemberStatus, before?: string): boolean {
  const release = /^\d+\.\d+\.\d+/.exec(version ?? "")?.[0];
  if (release === undefined || version?.includes("menagerie")) return false;
  return before === undefined || release.localeCompare(before, "en", { numeric: true }) < 0;
}

/** The product and its version, such as "Apache 3.9.3". */
export function releaseOf({ version = "" }: MemberStatus): string {
  const own = /menagerie-([\d.]+)/.exec(version)?.[1];
  return own === undefined ? version.replace(/^([\d.]+).*/, "Apache $1") : `Menagerie ${own}`;
}

/** Parses the text of `/zookeeper/config`. Returns undefined if it names no ensemble. */
export function membershipIn(text: string): Membership | undefined {
  try {
    return parseMembershipText(text, { allowsSeveralAddresses: true, hasOracle: false });
  } catch (error) {
    if (error instanceof MembershipError) return undefined;
    throw error;
  }
}

async function stateOf(monitor: MemberMonitor): Promise<ServerState> {
  await monitor.refresh();
  const { status, member } = monitor;
  const numbers = { ...status.numbers };
  for (const [name, value] of await pairs(monitor, "monitor", "mntr", "\t"))
    if (Number.isFinite(Number(value))) numbers[name.replace(/^zk_/, "")] = Number(value);
  const conf = isServing(status) ? await askWord(member, "conf").catch(notTold) : undefined;
  return { ...status, numbers, membership: membershipIn(conf?.split("membership:")[1] ?? "") };
}

async function pairs(monitor: MemberMonitor, command: string, word: string, separator: string) {
  const told = await monitor.either(
    async () => Object.entries(await askCommand<object>(monitor.member, command)),
    async () => [...pairsOf(await askWord(monitor.member, word), separator)],
  );
  return new Map(told?.map(([key, value]) => [key, String(value)]));
}

async function settingsOf(monitor: MemberMonitor): Promise<FileSettings> {
  const { settings } = await readSettings(monitor);
  return new Map(
    settings.flatMap(({ key, value }) => {
      // Servers tell the peer type as a number and a closed port as -1, neither of which is valid in a file.
      if (value === null || value === "***" || key === "peerType" || (/Port$/.test(key) && value === "-1"))
        return [];
      return [[key, { key, value, origin: { kind: "entry" } }] as const];
    }),
  );
}

/** Lets several readers share each answer, so that they describe the same moment and add no load. */
function askingOnce(member: Member): Member {
  const once = (ask: (query: string) => Promise<string>) => {
    const answers = new Map<string, Promise<string>>();
    return (query: string) => answers.get(query) ?? answers.set(query, ask(query)).get(query)!;
  };
  return {
    ...member,
    word: once((word) => member.word(word)),
    command: once((name) => member.command(name)),
  };
}
