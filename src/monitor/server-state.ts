import { type Membership, MembershipError } from "../core/quorum/membership.ts";
import { parseMembershipText } from "../core/quorum/membership-text.ts";
import { ignoreFailure, pairsOf, queryCommand, queryFourLetterWord } from "./commands.ts";
import { isServing } from "./health-rules.ts";
import type { Member } from "./member.ts";
import { MemberMonitor } from "./member-monitor.ts";
import type { MemberFacts, MemberStatus } from "./types.ts";

/** The status of a server. Unlike in the dashboard, `numbers` has all values of `mntr`. */
export interface ServerReport extends MemberStatus {
  readonly membership: Membership | undefined;
}

/** Reads the role, the counters and the membership of a server. One that does not answer is `unreachable`. */
export function readState(member: Member): Promise<ServerReport & MemberFacts> {
  return stateOf(new MemberMonitor(withCachedResponses(member)));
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

/** Refreshes a monitor, and adds all metrics and the membership to its status. */
export async function stateOf(monitor: MemberMonitor): Promise<ServerReport & MemberFacts> {
  await monitor.refresh();
  return { ...monitor.facts, membership: await readMembership(monitor) };
}

/** Reads the membership from `conf`, or else from Menagerie's AdminServer. */
export async function readMembership({ status, member }: MemberMonitor): Promise<Membership | undefined> {
  if (!isServing(status)) return undefined;
  const text = await queryFourLetterWord(member, "conf")
    .then(
      (conf) => conf.split("membership:")[1],
      async () =>
        isApache(status)
          ? undefined
          : (await queryCommand<{ membership: string[] }>(member, "members")).membership.join("\n"),
    )
    .catch(ignoreFailure);
  return membershipIn(text ?? "");
}

/** Reads keys and values from an admin command, or else from a four-letter word. */
export async function readPairs(
  monitor: MemberMonitor,
  command: string,
  word: string,
  separator: string,
): Promise<Map<string, string>> {
  const reported = await monitor.either(
    async () => Object.entries(await queryCommand<object>(monitor.member, command)),
    async () => [...pairsOf(await queryFourLetterWord(monitor.member, word), separator)],
  );
  return new Map(reported?.map(([key, value]) => [key, String(value)]));
}

/** Lets several readers share each response, so that they describe the same point in time and add no load. */
export function withCachedResponses(member: Member): Member {
  const once = (send: (query: string) => Promise<string>) => {
    const responses = new Map<string, Promise<string>>();
    return (query: string) => responses.get(query) ?? responses.set(query, send(query)).get(query)!;
  };
  return {
    ...member,
    word: once((word) => member.word(word)),
    command: once((name) => member.command(name)),
  };
}
