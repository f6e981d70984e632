import type { MemberSettings, ReportedSetting } from "./types.ts";

/** Values that are allowed but often cause problems. */
const RISKS: readonly (readonly [key: string, value: RegExp, remark: string])[] = [
  ["forceSync", /^(no|false)$/, "A power failure can lose acknowledged writes."],
  ["skipACL", /^(yes|true)$/, "ACLs are not checked: every client may do everything."],
  ["maxClientCnxns", /^0$/, "One faulty client can use up all connections."],
  ["autopurge.purgeInterval", /^0\D*$/, "Old snapshots and logs stay until the disk is full."],
  ["4lw.commands.whitelist", /\*/, "Any client can list all sessions and watches."],
  ["dataDir", /^\/tmp\//, "Many systems empty /tmp when they start."],
  ["digest.enabled", /^false$/, "Differences between the servers' data go unnoticed."],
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
    ([, , remark]) => remark,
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
