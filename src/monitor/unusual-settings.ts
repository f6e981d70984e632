import { CONDITIONS, type ConditionId } from "./conditions.ts";
import type { MemberSettings, ReportedSetting } from "./types.ts";

/** Values that are allowed but often cause problems. */
const RISKS: readonly (readonly [key: string, value: RegExp, id: ConditionId])[] = [
  ["forceSync", /^(no|false)$/, "force-sync-off"],
  ["skipACL", /^(yes|true)$/, "acls-skipped"],
  ["maxClientCnxns", /^0$/, "connections-unlimited"],
  ["autopurge.purgeInterval", /^0\D*$/, "purge-off"],
  ["4lw.commands.whitelist", /\*/, "costly-words-open"],
  ["dataDir", /^\/tmp\//, "data-in-tmp"],
  ["digest.enabled", /^false$/, "digest-off"],
];

/** Options that should be the same on all members. */
const COMMON =
  /^(tickTime|(init|sync)Limit|(min|max)SessionTimeout|jute\.maxbuffer|skipACL|forceSync|sslQuorum|(reconfig|extendedTypes|localSessions)Enabled|enforceQuota)$/;

/** Adds a remark to each value that is risky, or that differs between members although it should not. */
export function withRemarks(members: readonly MemberSettings[]): MemberSettings[] {
  return members.map((member) => ({
    ...member,
    settings: member.settings.map((setting) => ({
      ...setting,
      remarks: [
        ...(setting.remarks.length > 0 ? setting.remarks : risks(setting)),
        ...differences(setting, members),
      ],
    })),
  }));
}

function risks({ key, value }: ReportedSetting): string[] {
  return RISKS.filter(([name, pattern]) => name === key && pattern.test(value ?? "")).map(
    ([, , id]) => CONDITIONS[id].meaning,
  );
}

function differences({ key, value }: ReportedSetting, members: readonly MemberSettings[]): string[] {
  if (!COMMON.test(key) || value === null) return [];
  const plain = (text: string): string => text.replace(/^yes$/, "true").replace(/^no$/, "false");
  return members.flatMap(({ name, settings }) => {
    const other = settings.find((setting) => setting.key === key)?.value ?? value;
    return plain(other) === plain(value) ? [] : [`${name} has ${other}. All members should agree.`];
  });
}
