import { CLOCK_OFFSET_MS_MAX, clockDifferences } from "../clock-offset.ts";
import { isServing } from "../health-rules.ts";
import { HIDDEN } from "../read-settings.ts";
import { releaseOf } from "../server-state.ts";
import type { Alert, Check } from "./check.ts";
import { votingText } from "./membership-checks.ts";
import { hasAdminServer } from "./read-server.ts";
import type { ServerFacts } from "./server-checks.ts";
import { FEATURES, otherSharedSettings, TIMEOUTS } from "./shared-settings.ts";

type Servers = readonly ServerFacts[];

const CLOCK_AHEAD = "menagerie_clock_seconds - timestamp(menagerie_clock_seconds)";

/** The checks that the members agree in their settings, trust, clocks and releases. */
export const COMPARISON_CHECKS: readonly Check<Servers>[] = [
  {
    id: "memberships-differ",
    level: "error",
    when: "The servers disagree about ids, roles, groups or weights.",
    meaning: "They count quorums differently, so two leaders may be elected at once.",
    fix: "Finish the change of membership: give all servers the same lines, and restart them one by one.",
    title: "The servers disagree about the membership",
    alerts: [settingsDiffer("MembershipsDiffer", "membership")],
    find: (servers) => differences(servers, ({ membership }) => membership && votingText(membership)),
  },
  {
    id: "timeouts-differ",
    level: "warning",
    when: "The servers differ in tickTime, initLimit, syncLimit or the limits of session timeouts.",
    meaning: "Timeouts change with the leader and with the server of a client, so failures seem random.",
    fix: "Use the same values on all members.",
    title: "The servers have different timeouts",
    alerts: [settingsDiffer("TimeoutsDiffer", "timeouts")],
    find: (servers) =>
      Object.keys(TIMEOUTS).flatMap((key) =>
        differences(servers, ({ settings }) => settings.get(key) && `${key}=${settings.get(key)!.value}`),
      ),
  },
  {
    id: "features-differ",
    level: "warning",
    when: "The servers differ in jute.maxbuffer, extendedTypesEnabled, enforceQuota or skipACL.",
    meaning:
      "One server accepts what another refuses. A follower may be unable to apply the leader's writes.",
    fix: "Use the same values on all members, also in their -D flags.",
    title: "The servers accept different requests",
    alerts: [settingsDiffer("FeaturesDiffer", "features")],
    find: (servers) =>
      Object.entries(FEATURES).flatMap(([key, read]) =>
        differences(servers, (server) =>
          hasAdminServer(server) ? `${key}=${read(server.options)}` : undefined,
        ),
      ),
  },
  {
    id: "settings-differ",
    level: "warning",
    when: "Menagerie servers of one version differ in any other option, apart from addresses, paths and logging. A secret differs if only some have it.",
    meaning: "Backups, limits or access then depend on which server leads, or on the server of a client.",
    fix: "Use the same values on all members, for example with menagerie apply.",
    title: "The servers have different settings",
    alerts: [
      {
        ...settingsDiffer("SettingsDiffer", "other"),
        summary: "The servers of {{ $labels.job }} have different settings, which menagerie doctor lists",
      },
    ],
    find: (servers) => {
      // Only Menagerie's AdminServer reports all options.
      const reporting = servers.filter((server) => server.settings.has("backup.keep"));
      const valuesOf = ({ settings, secrets }: ServerFacts) =>
        otherSharedSettings((key) => (secrets?.has(key) ? HIDDEN : settings.get(key)?.value));
      const values = new Map(reporting.map((server) => [server, valuesOf(server)]));
      // Versions differ in their options and defaults.
      return [...new Set(reporting.map(({ version }) => version))].flatMap((version) => {
        const group = reporting.filter((server) => server.version === version);
        // A default can follow from another option, whose difference is then the one to report.
        const isSet = (key: string): boolean => group.some(({ defaulted }) => !defaulted?.has(key));
        return [...values.get(group[0]!)!.keys()]
          .filter(isSet)
          .flatMap((key) => differences(group, (server) => `${key}=${values.get(server)!.get(key)}`));
      });
    },
  },
  {
    id: "trust-differs",
    level: "warning",
    when: "Menagerie servers have loaded different CAs or revocation lists for the same port.",
    meaning: "One server admits a certificate that another rejects, so a revoked client may still connect.",
    fix:
      "If a change of certificates is in progress, let it finish. Otherwise give all members the same files, for " +
      "example with menagerie apply, and restart a member that does not reload them.",
    title: "The servers have different CAs or revocation lists",
    alerts: [
      {
        ...settingsDiffer("TrustDiffers", "trust"),
        summary: "The servers of {{ $labels.job }} have loaded different contents for {{ $labels.key }}",
      },
    ],
    find: (servers) =>
      [...new Set(servers.flatMap(({ trust = {} }) => Object.keys(trust)))].flatMap((key) =>
        differences(servers, ({ trust }) => trust?.[key] && trustText(key, trust[key])),
      ),
  },
  {
    id: "backups-not-shared",
    level: "warning",
    when: "Two voters see different backups in the directory or file of backup.to.",
    meaning: "Each host has only the backups that it took as the leader, so a restore can return old data.",
    fix:
      "Mount one share at backup.to on all voters, or use S3. Until then, compare menagerie backup list on all hosts " +
      "before a restore.",
    title: "The servers do not share their backups",
    alerts: [
      {
        name: "BackupsNotShared",
        expr: "max by (job) (backup_newest_series >= 0) != min by (job) (backup_newest_series >= 0)",
        for: "15m",
        summary: "The servers of {{ $labels.job }} do not share the location of their backups",
      },
    ],
    find: (servers) =>
      differences(servers, ({ numbers: { backup_newest_series: id = -1 } }) => {
        if (id < 0) return undefined;
        return id === 0 ? "no backups" : `the newest series ${id.toString(16).padStart(8, "0")}`;
      }),
  },
  {
    id: "clocks-differ",
    level: "warning",
    when: `The clocks of two Menagerie servers differ by over ${CLOCK_OFFSET_MS_MAX / 1000} s, apart from the network's delay.`,
    meaning:
      "TTL znodes, expiring rules, certificates, and the times and retention of history and backups depend on which " +
      "server leads or is asked. A clock that is ahead deletes data early.",
    fix: "Synchronise the clocks of all hosts, for example with chrony or systemd-timesyncd.",
    title: "The servers' clocks differ",
    alerts: [
      // A server reads its clock between the start of a scrape, which is the sample's timestamp, and the scrape's end.
      {
        name: "ClocksDiffer",
        expr: `max by (job) (${CLOCK_AHEAD} - on (job, instance) scrape_duration_seconds) - min by (job) (${CLOCK_AHEAD}) > ${CLOCK_OFFSET_MS_MAX / 1000}`,
        for: "5m",
        summary: "The clocks of the servers of {{ $labels.job }} differ by {{ $value | humanizeDuration }}",
      },
    ],
    find: clockDifferences,
  },
  {
    id: "releases-differ",
    level: "advice",
    when: "The servers run different releases.",
    meaning: "An upgrade or a migration is not finished.",
    fix: "Finish it before you enable a feature that not all of them have.",
    find: (servers) => differences(servers, releaseOf),
  },
];

/** It waits long enough for a rolling change of the setting. */
function settingsDiffer(name: string, group: string): Alert {
  return {
    name,
    expr: `count by (job, key) (count by (job, key, value) (menagerie_shared_setting{group="${group}"})) > 1`,
    for: "30m",
    summary: "The servers of {{ $labels.job }} differ in {{ $labels.key }}",
  };
}

function trustText(key: string, checksum: string): string {
  const what = key.endsWith("crl") ? "revocations" : "CAs";
  if (checksum === "none") return `no ${what} in ${key}`;
  return checksum === "public"
    ? `the public CAs in place of ${key}`
    : `${what} with the checksum ${checksum} in ${key}`;
}

/** One sentence for each server that reports the value, unless all of them agree. */
export function differences(servers: Servers, read: (server: ServerFacts) => string | undefined): string[] {
  const reporting = servers.filter((server) => isServing(server) && read(server) !== undefined);
  return new Set(reporting.map(read)).size > 1
    ? reporting.map((server) => `${server.name} has ${read(server)}.`)
    : [];
}
