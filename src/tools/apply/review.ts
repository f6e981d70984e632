import { isLoopback } from "../../base/hosts.ts";
import { isServing } from "../../monitor/health-rules.ts";
import { releaseOf, type ServerReport } from "../../monitor/server-state.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { describeChange } from "./change-record.ts";
import type { Deployment } from "./deployment.ts";
import { settingsIn } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, pathsOf } from "./directory/ensemble-plan.ts";
import { applyCommand } from "./directory/instructions.ts";
import { layoutSettings } from "./directory/server-files.ts";
import { gitFailure } from "./git-checkout.ts";
import { describeChanges } from "./host-changes.ts";
import { editsOf, keepEdits, missingFiles } from "./host-edits.ts";
import { type HostState, isInstalled, latestChange, settingsAmong, tagged } from "./host-state.ts";
import { accessWarnings, passwordWarnings } from "./plan-warnings.ts";
import { keepUnseen, unseenChanges } from "./unseen-changes.ts";

type Print = (line: string) => void;
export type EditChoice = "keep" | "discard" | undefined;

/** `apply` itself depends on these settings. */
const FIXED_KEYS = [
  "secureClientPort",
  "client.certReload",
  "sslQuorumReloadCertFiles",
  "reconfigEnabled",
  "standaloneEnabled",
];
/** These warnings describe a list of members that may be about to change. */
const ABOUT_MEMBERS = /^(No server failure|Non-optim|Peer type from)/;

/**
 * Returns the commit that the hosts get. Like `git push`, it stops a checkout that lacks the hosts' commit, whose files
 * could undo later commits, such as a revert.
 */
export function reviewCommit(deployment: Deployment, isForced: boolean, print: Print): string | undefined {
  const { checkout, files, hosts, seen } = deployment;
  const latest = latestChange([...hosts, { change: seen }]);
  const commit = latest?.commit;
  // A shallow clone lacks that commit even when it is ahead.
  if (commit !== undefined && !isForced && checkout?.isShallow && checkout.find(commit) === undefined) {
    print("Fetching the history of this shallow clone, to find the hosts' commit.");
    checkout.fetchHistory();
    // The parent shows that the clone is ahead, but only the history tells a revert from an outdated file.
    if (checkout.isShallow && checkout.hasParent(commit)) return checkout.head;
  }
  const base = commit && checkout?.find(commit);
  if (commit === undefined || base !== undefined || isForced) return checkout?.changes(base)[0];
  const applied = Object.assign({}, ...hosts.map(({ change }) => change?.files), latest!.files);
  const differences = describeChanges(applied, files.all, checkout?.trackedFiles() ?? [CONFIG_FILE]);
  // A run that changes none of these files undoes nothing, and the hosts still have their commit afterwards.
  const origin = `commit ${commit.slice(0, 12)}, from ${describeChange(latest!)}`;
  if (differences.length === 0) {
    if (checkout !== undefined)
      print(
        `Warning: this checkout lacks the hosts' ${origin}, so its next change will stop. Run git pull. ` +
          "If that commit was squashed or rebased, run this command with --ignore-commit now, while the files agree.",
      );
    return undefined;
  }
  const listing = `The checkout differs from the hosts in:\n  ${differences.join("\n  ")}`;
  // Without its history, the job of a new commit looks like a repeated old one, which would undo later commits.
  const failure = checkout?.isShallow
    ? "It is a shallow clone, and git fetch --unshallow has failed. Give it access to its remote, or clone without --depth."
    : gitFailure(deployment.plan.directory);
  if (failure !== undefined)
    throw new RolloutStoppedError(
      `Git cannot tell whether this checkout has the hosts' ${origin}:\n${failure}\n${listing}\n` +
        "Repair that, or apply these differences without the check by adding --ignore-commit.",
    );
  if (checkout !== undefined)
    throw new RolloutStoppedError(
      `This checkout lacks the hosts' ${origin}. ${listing}\n` +
        "Run git pull first. If that commit was squashed or rebased, or is to be undone, use --ignore-commit.",
    );
  print(`Warning: Git has no history here to show that these files include the hosts' ${origin}.`);
  return undefined;
}

/**
 * Prints what other copies of the directory have changed, and keeps or discards it in memory. Returns whether there is any.
 * @param isNew whether this is a new directory for existing hosts, which keeps what does not conflict
 */
export function reviewUnseen(
  deployment: Deployment,
  choice: EditChoice,
  isNew: boolean,
  print: Print,
): boolean {
  const changes = unseenChanges(deployment);
  if (changes.length === 0) return false;
  const isUndecided = choice === undefined && (!isNew || changes.some(({ isConflict }) => isConflict));
  print(
    `This directory lacks changes that the hosts have. The latest is from ${describeChange(latestChange(deployment.hosts)!)}:`,
  );
  for (const change of changes) {
    const isKept = choice !== "discard" && !change.isConflict;
    const fate = isUndecided ? "" : `; to be ${isKept ? "kept" : "undone"}`;
    print(
      `  ${change.description}${change.isConflict ? ", which a change in this directory overrides" : ""}${fate}`,
    );
    if (isKept) keepUnseen(change, deployment.files);
  }
  if (deployment.checkout && choice !== "discard" && changes.some(({ path }) => path === CONFIG_FILE))
    print(
      `Git tracks ${CONFIG_FILE}, so try ${deployment.checkout.isShallow ? "git fetch --unshallow" : "git pull"} first. After --edits keep, commit that file.`,
    );
  if (isUndecided)
    throw new RolloutStoppedError(
      `Applying this directory would undo them. Catch up with: ${applyCommand(deployment.plan)} --edits keep`,
    );
  return true;
}

/**
 * Prints the edits on the hosts, and keeps or discards them in memory. Returns whether there are any.
 * @param choice if undefined, the adoption keeps them, and a later run stops
 */
export function reviewEdits(deployment: Deployment, choice: EditChoice, print: Print): boolean {
  const { plan, files, hosts, certificates } = deployment;
  const edits = hosts.flatMap((host) => [
    ...editsOf(plan, files, host),
    ...certificates.flatMap((each) => each.editsOf(host, files, hosts)),
  ]);
  const isUndecided = choice === undefined && (plan.isAdopted || edits.some(({ isConflict }) => isConflict));
  const kept = isUndecided || choice === "discard" ? [] : edits.filter(({ isConflict }) => !isConflict);
  const paths = keepEdits(kept, files, hosts);
  for (const edit of edits) {
    const fate = kept.includes(edit)
      ? `; to be kept in ${paths[kept.indexOf(edit)]}`
      : isUndecided
        ? ""
        : "; to be discarded";
    print(
      `Edited on ${edit.host.name}: ${edit.description}${edit.isConflict ? ", which a change in the directory overrides" : ""}${fate}`,
    );
    if (edit.kind === "file" && !kept.includes(edit)) deployment.discard(edit.host, edit.name);
  }
  if (isUndecided && edits.length > 0)
    throw new RolloutStoppedError(
      "Copy these edits into the directory with --edits keep, or undo them with --edits discard.",
    );
  return edits.length > 0;
}

/** Whether a host needs the step `install`, even if its server is healthy. */
export function isOutdated(deployment: Deployment, host: HostState): boolean {
  const wanted = deployment.wanted(host);
  const names = Object.keys({ ...host.applied, ...wanted }).filter((name) => !name.includes("/"));
  return (
    host.isUnfinished ||
    deployment.upgrades.has(host.name) ||
    deployment.changesOf(host).length > 0 ||
    describeChanges(host.applied, wanted, names).length > 0
  );
}

/** Checks the new files on every host, and prints what would change. Resolves with whether there is anything to do. */
export async function reviewHosts(deployment: Deployment, print: Print): Promise<boolean> {
  const { plan, hosts } = deployment;
  const serving = (await deployment.read()).filter(isServing);
  const backups = new Set<string>();
  let hasWork = false;
  for (const host of hosts) {
    requireSafeSettings(deployment, host);
    const state = serving.find(({ serverId }) => serverId === host.id);
    const isReached = state !== undefined;
    const upgrade = state && (await findUpgrade(deployment, host, state));
    // A healthy server rejects the administrator's certificate from a new CA.
    const isUp = isReached || (host.hasData && (await deployment.serves(host)));
    const isPending = !isReached || deployment.isJoining(host) || isOutdated(deployment, host);
    const output = await deployment.send(host, "check");
    const restarts = upgrade !== undefined || tagged(output, "fact").includes("restart");
    hasWork ||= isPending;
    print(
      `${host.name} (server ${host.id}): ${isPending ? actionFor(deployment, host, isUp, restarts) : "up to date"}`,
    );
    for (const change of deployment.changesOf(host))
      if (isInstalled(host) || !change.endsWith(": new")) print(`  ${change}`);
    if (upgrade !== undefined) print(`  ${releaseOf(state!)} is running, and ${upgrade} is installed`);
    for (const backup of tagged(output, "restored")) {
      backups.add(backup);
      print(`  ${backup}`);
    }
    for (const warning of [
      ...warningsFor(deployment, host),
      ...tagged(output, "warn"),
      ...tagged(output, "info"),
    ]) {
      if (ABOUT_MEMBERS.test(warning)) continue;
      const misspelled = /(\S+) is not an option of this server(; did you mean|:)/.exec(warning)?.[1];
      if (misspelled !== undefined && !settingsAmong(host.live).has(misspelled))
        throw new RolloutStoppedError(`${host.name}: ${warning}`);
      print(`  Warning: ${warning}`);
    }
    if (isUp && restarts && plan.hosts.length < 3)
      print("  Warning: with fewer than three voters, a restart interrupts the service.");
  }
  // The first majority to start decides on the data, even if a later host has a newer backup.
  if (backups.size > 1)
    throw new RolloutStoppedError(
      "The hosts have different backups. Give each the same backup directory, with the newest backup, and the same package.",
    );
  return hasWork;
}

/** A new package and new files take effect with the same restart. */
async function findUpgrade(
  deployment: Deployment,
  host: HostState,
  state: ServerReport,
): Promise<string | undefined> {
  const version = /^menagerie ([\d.]+)/.exec(
    tagged(await deployment.run(host, "version"), "version").join(),
  )?.[1];
  const installed = `Menagerie ${version}`;
  if (version !== undefined && state.version && installed !== releaseOf(state))
    deployment.upgrades.set(host.name, installed);
  return deployment.upgrades.get(host.name);
}

function warningsFor(deployment: Deployment, host: HostState): string[] {
  const { plan } = deployment;
  const before =
    host.hasData && isInstalled(host) ? host.live : { [CONFIG_FILE]: layoutSettings(plan, host) };
  const wanted = deployment.wanted(host);
  return [
    ...accessWarnings(before, wanted),
    ...passwordWarnings(before, wanted, pathsOf(plan, host).configDir),
  ];
}

function actionFor(deployment: Deployment, host: HostState, isUp: boolean, restarts: boolean): string {
  const { origin } = deployment.plan;
  if (deployment.isJoining(host)) return "install, and add to the voters";
  if (origin !== null)
    return `install, and create the ensemble${origin === "backup" ? " from the newest backup" : ""}`;
  if (!host.hasData) return "install, and copy the data from the leader";
  if (!isUp) return "update, and restart only if it is down or its settings change";
  return restarts ? "update and restart" : "update without a restart";
}

function requireSafeSettings({ plan, files }: Deployment, host: HostState): void {
  const wanted = files.settingsOf(host);
  const layout = settingsIn(layoutSettings(plan, host));
  for (const key of FIXED_KEYS)
    if (wanted.get(key) !== layout.get(key))
      throw new RolloutStoppedError(
        `${key} must stay ${layout.get(key)}, because menagerie apply depends on it.`,
      );
  const [missing] = isInstalled(host) ? missingFiles(plan, host, files.of(host, [])) : [];
  if (missing !== undefined)
    throw new RolloutStoppedError(
      `The settings name ${missing}, which only ${host.name} has. Copy it into the directory with --edits keep, or remove that setting.`,
    );
  const live = settingsAmong(host.live);
  for (const key of ["dataDir", "dataLogDir"]) {
    const [path = "", used] = [wanted, live].map((settings) => settings.get(key) || settings.get("dataDir"));
    // The host script knows the path of a local ensemble's directory, and decodes no other escapes.
    const isInside = isLoopback(host.name) && path.startsWith(`${plan.directory}/`);
    if (!/^\/[ -[\]-~]+$/.test(isInside ? path.slice(plan.directory.length) : path))
      throw new RolloutStoppedError(`${key} must be an absolute path of ASCII characters.`);
    // The server would start without some of its txns, and vote.
    if (host.hasData && used !== undefined && path !== used)
      throw new RolloutStoppedError(
        `${key} cannot change on ${host.name}, which uses ${used}. Stop that server, move its files, edit its own ${CONFIG_FILE}, and use --edits keep.`,
      );
  }
}
