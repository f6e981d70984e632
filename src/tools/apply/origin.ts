/** Decides whether an ensemble exists, and otherwise what it is created from. Its functions throw RolloutStoppedError. */

import type { MemberStatus } from "../../monitor/types.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { Deployment } from "./deployment.ts";

/** The flags of `apply` that create an ensemble again. */
export interface OriginRequest {
  readonly recreate?: "backup" | "empty";
  readonly from?: string;
  readonly branch?: string;
  readonly keepSessions?: boolean;
}

/** A server that serves has a zxid. One that has lost its quorum has synced its log, or has halted. */
export function showsEnsemble({ zxid, numbers, safety }: MemberStatus): boolean {
  return Boolean(zxid || numbers?.cnt_fsynctime || safety);
}

export function requireValidSkips({ plan, hosts, options: { skippedIds } }: Deployment): void {
  const ids = plan.hosts.map(({ id }) => id);
  const unknown = skippedIds.find((id) => !ids.includes(id));
  if (unknown !== undefined)
    throw new RolloutStoppedError(`--skip names server ${unknown}, but the members are ${ids.join(", ")}.`);
  if (hosts.length === 0) throw new RolloutStoppedError("--skip leaves no host.");
  if (skippedIds.length > 0 && plan.origin !== null)
    throw new RolloutStoppedError(
      "The first installation needs every host, because one that is skipped may have data.",
    );
}

/** Only the first installation creates an ensemble by itself. */
export function chooseOrigin(
  deployment: Deployment,
  { recreate, from, branch, keepSessions }: OriginRequest,
  print: (line: string) => void,
): void {
  const { hosts, membership } = deployment;
  // Another copy of the directory has made the first installation.
  const isInstalledElsewhere =
    !deployment.plan.isAdopted && hosts.some(({ change, applied }) => change && "zoo.cfg" in applied);
  if (isInstalledElsewhere) deployment.plan = { ...deployment.plan, origin: null };
  const { plan } = deployment;
  const survivors = hosts.filter(({ hasData }) => hasData).map(({ name }) => name);
  if (recreate !== undefined && recreate !== plan.origin) {
    if (survivors.length > 0)
      throw new RolloutStoppedError(
        `There is data on ${survivors.join(", ")}, so the ensemble is not lost. Run menagerie apply without --recreate.`,
      );
    deployment.plan = { ...plan, origin: recreate };
  } else if (plan.origin === null && survivors.length === 0 && membership === undefined)
    throw new RolloutStoppedError(
      "No host has any data, and only the first installation creates an ensemble. If the data is lost for good, use --recreate backup or --recreate empty.",
    );
  if (from !== undefined || branch !== undefined)
    deployment.plan = {
      ...deployment.plan,
      restore: { ...plan.restore, ...(from && { from }), ...(branch && { branch }) },
    };
  // An interrupted run continues as it began, because all hosts must restore the same data.
  if (recreate === "backup" && survivors.length === 0)
    deployment.plan = {
      ...deployment.plan,
      restore: { ...deployment.plan.restore, endsSessions: !keepSessions },
    };
  else if (keepSessions && plan.restore?.endsSessions)
    throw new RolloutStoppedError(
      `The backup was restored without its sessions on ${survivors.join(", ")}. Finish that run without --keep-sessions.`,
    );
  const backupTo = deployment.files.settingsOf(hosts[0]!).get("backup.to");
  const { origin, restore, isAdopted } = deployment.plan;
  if (!isAdopted && origin !== null && plan.backupTo !== null && backupTo !== plan.backupTo)
    print(
      `Warning: backup.to=${backupTo ?? ""} overrides the flag --backup-to ${plan.backupTo} of menagerie init.`,
    );
  if (!isAdopted && origin === "backup" && (restore?.from ?? backupTo) === backupTo)
    print(
      `Warning: this ensemble will also write to ${backupTo}. If the original still runs, choose another backup.to, and name that location with --from.`,
    );
  const voters = plan.hosts.filter((host) => !deployment.isJoining(host));
  const emptyCount = hosts.filter((host) => !host.hasData && !deployment.isJoining(host)).length;
  if (deployment.plan.origin === null && emptyCount >= voters.length / 2)
    print(
      "Warning: too few members have data to form a quorum. The others will wait until you run menagerie recover.",
    );
}
