import { createHash } from "node:crypto";
import type { Summary } from "../../base/summary.ts";
import { MENAGERIE_VERSION } from "../../base/version.ts";
import { parseMembershipText } from "../../core/quorum/membership-text.ts";
import type { MetricFamily } from "../../metrics/metric-family.ts";
import type { HealthReadings } from "../../metrics/prometheus/own-metrics.ts";
import { runChecks } from "../../monitor/health/check.ts";
import { LIMIT_CHECKS, type LimitFacts } from "../../monitor/health/limit-checks.ts";
import { MEMBERSHIP_CHECKS, votingText } from "../../monitor/health/membership-checks.ts";
import { SECURITY_CHECKS } from "../../monitor/health/security-checks.ts";
import { SETTING_CHECKS } from "../../monitor/health/setting-checks.ts";
import { FEATURES, otherSharedSettings, TIMEOUTS } from "../../monitor/health/shared-settings.ts";
import { settingsInEffect } from "../admin/settings-in-effect.ts";
import type { ClientServices } from "../clients/client-services.ts";
import { loadedTrust } from "./loaded-trust.ts";

type Server = Pick<ClientServices, "config" | "ports" | "view" | "machine">;

/** Prometheus cannot read settings, so a serving server evaluates the conditions that depend on them. */
export function healthReadings(server: Server, families: readonly MetricFamily[]): HealthReadings {
  const { config, view, machine } = server;
  const lines = view.quorum()?.membership;
  const membership =
    lines && parseMembershipText(lines.join("\n"), { allowsSeveralAddresses: true, hasOracle: false });
  const member = { ownId: config.files.serverId, hasOracle: config.ensemble.oraclePath !== null };
  const findings = [
    ...runChecks([...SETTING_CHECKS, ...SECURITY_CHECKS], config),
    ...runChecks(LIMIT_CHECKS, limitFacts(server, families)),
    ...(membership ? runChecks(MEMBERSHIP_CHECKS, { ...member, membership }) : []),
  ];
  const settings = Object.entries({ timeouts: TIMEOUTS, features: FEATURES }).flatMap(([group, readers]) =>
    Object.entries(readers).map(([key, read]) => ({ group, key, value: String(read(config)) })),
  );
  if (membership) settings.push({ group: "other", key: MENAGERIE_VERSION, value: settingsHash(server) });
  if (membership) settings.push({ group: "membership", key: "server.N", value: votingText(membership) });
  if (membership)
    for (const [key, value] of Object.entries(loadedTrust(server.ports)))
      settings.push({ group: "trust", key, value });
  return {
    findings: findings
      .filter(({ level }) => level !== "advice")
      .map(({ id, meaning, fix }) => ({ condition: id, advice: `${meaning} ${fix}` })),
    settings,
    lastZxid: machine().database.lastProcessedZxid,
  };
}

/** One series stands for some 200 options. */
function settingsHash({ config, view }: Server): string {
  const texts = new Map(
    settingsInEffect(config, [], view.clientLimits()).map(({ key, value }) => [key, value]),
  );
  return createHash("sha256")
    .update(JSON.stringify([...otherSharedSettings((key) => texts.get(key))]))
    .digest("hex")
    .slice(0, 12);
}

function limitFacts({ config, machine }: Server, families: readonly MetricFamily[]): LimitFacts {
  const { stats, connections } = machine();
  const summary = (name: string): Summary | undefined => {
    const family = families.find((each) => each.name === name);
    return family?.type === "summary" ? [...family.series][0]?.[1] : undefined;
  };
  const limit = config.clients.cnxnsPerAddressMax;
  return {
    options: config,
    settings: new Map([["maxClientCnxns", { value: String(limit) }]]),
    numbers: {
      max_follower_sync_time: summary("follower_sync_time")?.max ?? 0,
      avg_snapshottime: summary("snapshottime")?.mean ?? 0,
      max_client_response_size: stats.maxResponseBytes,
    },
    connections: Array.from(limit > 0 ? connections.values() : [], ({ peerAddress }) => ({
      remote_socket_address: `${peerAddress}:0`,
    })),
  };
}
