import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { isLoopback } from "../../../base/hosts.ts";
import { Deployment } from "../../../tools/apply/deployment.ts";
import { writeFiles } from "../../../tools/apply/directory/ensemble-files.ts";
import { ADMIN, CERTIFICATE_DAYS, folderOf } from "../../../tools/apply/directory/ensemble-plan.ts";
import {
  hostFolder,
  IGNORE_FILE,
  issueCertificates,
  rewriteHostFolder,
} from "../../../tools/apply/directory/host-folders.ts";
import { savedPlan } from "../../../tools/apply/directory/saved-plan.ts";
import { HostShell } from "../../../tools/apply/host-shell.ts";
import { HostUpdates } from "../../../tools/apply/host-updates.ts";
import { reviewEdits, reviewHosts } from "../../../tools/apply/review.ts";
import { CertsError } from "../../../tools/certs/certs-error.ts";
import { printable } from "../../../tools/printable.ts";
import { RolloutStoppedError } from "../../../tools/rollout/rolling-change.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { confirm } from "../../frame/confirmation.ts";
import type { Invocation } from "../../frame/definition.ts";
import { promptPassword } from "../../frame/password-prompt.ts";
import { withExitCode } from "../init/directory-errors.ts";
import { editMembers } from "../member.ts";

/** The flags of `menagerie apply`. Times are in seconds. */
export interface ApplyFlags {
  readonly dir: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly edits?: "keep" | "discard";
  readonly replaceCas?: boolean;
  readonly retireCas?: boolean;
  readonly recreate?: "backup" | "empty";
  readonly skip?: readonly number[];
  readonly timeout: number;
  readonly settle: number;
}

type Print = (line: string) => void;

/** What a step on a host may take in addition to the start of its server. */
const STEP_SECONDS = 120;

/** `menagerie apply` @throws CliError */
export function apply(invocation: Invocation<ApplyFlags>): Promise<number> {
  return run(invocation).catch((error) => Promise.reject(withExitCode(error)));
}

async function run(invocation: Invocation<ApplyFlags>): Promise<number> {
  const { flags, variables, output } = invocation;
  const plan = savedPlan(resolve(flags.dir));
  if (plan === undefined)
    throw new CliError(
      `${resolve(flags.dir)} has no ensemble. Name the directory that menagerie init wrote with --dir.`,
    );
  const print: Print = (line) => output.out(`${printable(line)}\n`);
  const shell = new HostShell(variables, (flags.timeout + STEP_SECONDS) * 1000, (host) =>
    promptPassword(process.stdin, `Password for sudo on ${host}`, output.err),
  );
  let outcome = "No host was changed.";
  try {
    const deployment = new Deployment(plan, shell, {
      skippedIds: flags.skip ?? [],
      retiresCas: flags.retireCas === true,
      timeoutSeconds: flags.timeout,
    });
    await deployment.survey();
    requireValidSkips(deployment);
    chooseOrigin(deployment, flags.recreate, print);
    if (flags.replaceCas && !(await replaceCas(deployment, invocation, print))) return CliExit.ok;
    prepareCertificates(deployment);
    const hasEdits = reviewEdits(deployment, flags.edits, print);
    const hasWork = await reviewHosts(deployment, print);
    if (flags.retireCas && isChangingOver(deployment))
      print("Applications that still have the files of the old CA will be rejected.");
    if (flags.dryRun) return CliExit.ok;
    if (hasEdits || hasWork) await confirmed(invocation, "Apply?");
    outcome = "Correct the cause, and run menagerie apply again.";
    deployment.files.save();
    deployment.record({ isAdopted: true });
    for (const each of deployment.certificates) each.keepRevocations(deployment.hosts);
    await new HostUpdates(
      deployment,
      { timeoutMs: flags.timeout * 1000, settleMs: flags.settle * 1000 },
      { print, editMembers },
    ).run();
    refreshDirectory(deployment);
    print(
      `Done. Members up to date and serving: ${deployment.hosts.length} of ${deployment.plan.hosts.length}.`,
    );
    if (isChangingOver(deployment))
      print(
        `The clients' old CA is still trusted. Give each application its new folder from ${deployment.certificates[0]!.folders.directory}, and then run menagerie apply --retire-cas.`,
      );
    return CliExit.ok;
  } catch (error) {
    if (
      !(
        error instanceof RolloutStoppedError ||
        error instanceof CertsError ||
        (error instanceof Error && "syscall" in error)
      )
    )
      throw error;
    throw new CliError(
      `Stopped. ${error.message}\n${outcome}`.split("\n").map(printable).join("\n"),
      CliExit.failed,
      "STOPPED",
    );
  }
}

async function confirmed({ flags, prompt }: Invocation<ApplyFlags>, question: string): Promise<void> {
  if (!flags.yes) await confirm(await prompt(), question, "No host was changed");
}

function requireValidSkips({ plan, hosts, options: { skippedIds } }: Deployment): void {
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
function chooseOrigin(deployment: Deployment, recreate: ApplyFlags["recreate"], print: Print): void {
  const { plan, hosts, membership } = deployment;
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
  const voters = plan.hosts.filter((host) => !deployment.isJoining(host));
  const emptyCount = hosts.filter((host) => !host.hasData && !deployment.isJoining(host)).length;
  if (deployment.plan.origin === null && emptyCount >= voters.length / 2)
    print(
      "Warning: too few members have data to form a quorum. The others will wait until you run menagerie recover.",
    );
}

/** Resolves with false after a dry run, which cannot go on without the new CAs. */
async function replaceCas(
  deployment: Deployment,
  invocation: Invocation<ApplyFlags>,
  print: Print,
): Promise<boolean> {
  if (isChangingOver(deployment)) return true;
  for (const line of [
    `Both CAs in ${deployment.plan.directory} will be replaced:`,
    "  1. The directory gets two new CAs, and a new key and certificate for each server and client.",
    "  2. The members switch to the new quorum CA, and trust both the old and the new client CA.",
    "  3. Applications keep working with their old files until you run menagerie apply --retire-cas.",
  ])
    print(line);
  if (invocation.flags.dryRun) return false;
  await confirmed(invocation, "Create the new CAs?");
  // The clients' CA comes last, because it marks the replacement as begun.
  for (const each of deployment.certificates.toReversed()) each.beginReplacement(deployment.hosts);
  deployment.record({});
  return true;
}

function isChangingOver({ certificates: [clients] }: Deployment): boolean {
  return clients!.folders.previous() !== undefined;
}

/** Issues the certificates that the directory lacks. */
function prepareCertificates({ plan, hosts, certificates }: Deployment): void {
  for (const each of certificates) each.continueReplacement();
  if (certificates.every((each) => each.isUnknownTo(hosts)))
    throw new RolloutStoppedError(
      "The hosts were installed from another directory. If that one is lost, take them over with --replace-cas.",
    );
  const { folders } = certificates[0]!;
  if (!folders.has(ADMIN)) folders.make(ADMIN, "client", [], CERTIFICATE_DAYS);
  if (folders.isRevoked(folders.find(ADMIN).certificate))
    throw new RolloutStoppedError(
      `The administrator's certificate is revoked. Delete ${join(folders.directory, ADMIN)} to get a new key.`,
    );
  for (const host of hosts) issueCertificates(plan.directory, host);
}

/** An installation from a host's folder must not bring back earlier files. */
function refreshDirectory(deployment: Deployment): void {
  const { plan, files } = deployment;
  if (!existsSync(join(plan.directory, ".gitignore")))
    writeFiles(plan.directory, { ".gitignore": IGNORE_FILE });
  for (const host of plan.hosts.filter(({ name }) => !isLoopback(name))) {
    const state = deployment.hosts.find(({ id }) => id === host.id);
    const folder = join(plan.directory, folderOf(host));
    if (state !== undefined || existsSync(folder))
      rewriteHostFolder(folder, { ...(state && deployment.wanted(state)), ...hostFolder(plan, host, files) });
  }
  deployment.record({});
}
