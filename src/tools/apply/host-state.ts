import type { Membership } from "../../core/quorum/membership.ts";
import { membershipIn } from "../../monitor/server-state.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { type ChangeRecord, parseChange } from "./change-record.ts";
import { type HostFiles, isMembershipKey, settingsIn } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, type PlannedServer } from "./directory/ensemble-plan.ts";

/** What the host script reports about a host. */
export interface HostState extends PlannedServer {
  readonly live: HostFiles;
  /** The files of the last finished installation, without the certificates. Empty if there was none. */
  readonly applied: HostFiles;
  /** The same for an installation that was interrupted. */
  readonly attempted: HostFiles;
  readonly hasData: boolean;
  /** Whether the data is more than the empty snapshot of a first start. */
  readonly hasTxns: boolean;
  readonly isUnfinished: boolean;
  /** Undefined on a new host, and on one that only earlier releases have changed. */
  readonly change: ChangeRecord | undefined;
  /** The other run that is changing this host. */
  readonly lockHolder: string | undefined;
  /** The host's wall clock when it reported this state. */
  readonly wallMs?: number | undefined;
  /** The members that the server has stored, which it does once it has had a leader. */
  readonly membership: Membership | undefined;
}

/** The values of the host script's lines of one kind. */
export function tagged(lines: readonly string[], tag: string): string[] {
  return lines.filter((line) => line.startsWith(`${tag}: `)).map((line) => line.slice(tag.length + 2));
}

/** Parses the output of the step `show`. */
export function parseHostState({ id, name }: PlannedServer, lines: readonly string[]): HostState {
  const files = tagged(lines, "file").map((line) => line.split(" "));
  const below = (prefix: string): HostFiles =>
    Object.fromEntries(
      files
        .filter(([path]) => path!.startsWith(prefix))
        .map(([path, text = ""]) => [path!.slice(prefix.length), atob(text)]),
    );
  const live = below("live/");
  const facts = tagged(lines, "fact");
  const members = below("members")[""];
  const version = /^dynamicConfigFile=.*\.dynamic\.([\da-f]+)\s*$/m.exec(live[CONFIG_FILE] ?? "")?.[1];
  return {
    id,
    name,
    live,
    applied: below("applied/"),
    attempted: below("new/"),
    hasData: facts.includes("data"),
    hasTxns: facts.includes("txns"),
    isUnfinished: facts.includes("unfinished"),
    change: changeIn(lines, name),
    lockHolder: tagged(lines, "locked")[0],
    wallMs: Number(tagged(lines, "time")[0]) * 1000 || undefined,
    membership: members && version ? membershipIn(`${members}\nversion=${version}`) : undefined,
  };
}

function changeIn(lines: readonly string[], host: string): ChangeRecord | undefined {
  const [encoded] = tagged(lines, "change");
  try {
    return encoded === undefined ? undefined : parseChange(Buffer.from(encoded, "base64"));
  } catch (error) {
    throw new RolloutStoppedError(
      `${host}: /etc/zookeeper.apply/change.json cannot be used: ${(error as Error).message}. Use the latest release, or delete that file.`,
    );
  }
}

/** The latest change that any of these hosts has. */
export function latestChange(hosts: readonly Pick<HostState, "change">[]): ChangeRecord | undefined {
  return hosts.flatMap(({ change }) => change ?? []).sort((a, b) => b.timeMs - a.timeMs)[0];
}

/**
 * The time after which a certificate's start counts as wrong. The hosts' clocks count too, because an operator's clock
 * that is behind would otherwise discredit good certificates.
 */
export function latestWallMs(hosts: readonly Pick<HostState, "wallMs">[]): number {
  return Math.max(Date.now(), ...hosts.map(({ wallMs = 0 }) => wallMs));
}

export function isInstalled({ live }: HostState): boolean {
  return live[CONFIG_FILE] !== undefined;
}

/** The settings among a host's files, without the members. A file that no server could read has none. */
export function settingsAmong(files: HostFiles): Map<string, string> {
  try {
    return new Map([...settingsIn(files[CONFIG_FILE])].filter(([key]) => !isMembershipKey(key)));
  } catch {
    return new Map();
  }
}
