import { randomUUID } from "node:crypto";
import { isLoopback } from "../../base/hosts.ts";
import { peerTypeIn } from "../../core/quorum/membership.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { Deployment, ProbeStep } from "./deployment.ts";
import { type HostState, tagged } from "./host-state.ts";

/**
 * Each leader stores the backups on its own host, so a restore from a directory that is not shared returns old data.
 * One host writes a probe file there, and the others look for it. A host that cannot use the location is not judged:
 * the plan warns of it, and a share that is down must not hold up a revocation. Nor is an observer, which takes no
 * backups, unless this run makes it a voter.
 *
 * @throws RolloutStoppedError
 */
export async function requireSharedBackups(deployment: Deployment): Promise<void> {
  const settingOf = (host: HostState, key: string): string =>
    deployment.files.settingsOf(host).get(key) ?? "";
  const { membership } = deployment;
  const mayLead = (host: HostState): boolean =>
    membership === undefined || deployment.isJoining(host) || peerTypeIn(membership, host.id) !== "observer";
  const hosts = deployment.hosts.filter(
    (host) =>
      mayLead(host) &&
      !isLoopback(host.name) &&
      settingOf(host, "backup.to").startsWith("/") &&
      !/^0+\D*$/.test(settingOf(host, "backup.interval")),
  );
  if (hosts.length < 2) return;
  const option = `--probe=${randomUUID()}`;
  const probe = async (host: HostState, step: ProbeStep): Promise<string[]> =>
    tagged(await deployment.run(host, step, option), "probe");
  for (const writer of hosts) {
    if (!(await probe(writer, "write-probe")).includes("written")) continue;
    try {
      for (const reader of hosts)
        if (reader !== writer && (await probe(reader, "find-probe")).includes("missing"))
          throw new RolloutStoppedError(
            `${reader.name} does not see what ${writer.name} writes to ${settingOf(writer, "backup.to")}, so a restore could return old data. Mount one share there on all hosts, or set backup.to in ${deployment.plan.directory}/zoo.cfg to a shared directory or to s3://bucket/prefix. If you take backups in another way, set backup.interval=0.`,
          );
      return;
    } finally {
      await probe(writer, "remove-probe");
    }
  }
}
