import { condition } from "./health/conditions.ts";
import { comparableValue, isAlwaysCompared } from "./health/shared-settings.ts";
import { HIDDEN } from "./read-settings.ts";
import type { MemberSettings, ReportedSetting } from "./types.ts";

/** The doctor checks these two only in a zoo.cfg, because their severity depends on the machine. */
export const PURGE_OFF = {
  id: "purge-off",
  meaning: "Old snapshots and logs stay until the disk is full, unless another job deletes them.",
  fix: "Set autopurge.purgeInterval=1 to purge every hour.",
} as const;
export const DATA_IN_TMP = {
  id: "data-in-tmp",
  meaning: "The system deletes old files there, and often all of them at a reboot.",
  fix: "Stop the server, move the directory to a place such as /var/lib/zookeeper, and change the setting.",
} as const;

/** Values that are allowed but often cause problems. */
const RISKS: readonly (readonly [key: string, value: RegExp, risk: { readonly meaning: string }])[] = [
  ["forceSync", /^(no|false)$/, condition("force-sync-off")],
  ["skipACL", /^(yes|true)$/, condition("acls-skipped")],
  ["maxClientCnxns", /^0$/, condition("connections-unlimited")],
  ["autopurge.purgeInterval", /^0\D*$/, PURGE_OFF],
  ["4lw.commands.whitelist", /\*/, condition("costly-words-open")],
  ["dataDir", /^\/tmp\//, DATA_IN_TMP],
  ["digest.enabled", /^false$/, condition("digest-off")],
];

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
    ([, , risk]) => risk.meaning,
  );
}

function differences(own: ReportedSetting, members: readonly MemberSettings[]): string[] {
  const comparable = ({ key, value }: ReportedSetting) =>
    comparableValue(key, value?.replace(/^yes$/, "true").replace(/^no$/, "false"));
  return members.flatMap(({ name, settings }) => {
    const other = settings.find(({ key }) => key === own.key);
    if (other === undefined || other.value === own.value || comparable(other) === comparable(own)) return [];
    // Defaults differ between releases, or follow from another option.
    if (own.origin === null && other.origin === null && !isAlwaysCompared(own.key)) return [];
    const value = other.value === HIDDEN ? "a value" : (other.value ?? "no value");
    return `${name} has ${value}. All members should agree.`;
  });
}
