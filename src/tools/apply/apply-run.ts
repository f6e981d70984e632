import { existsSync } from "node:fs";
import { join } from "node:path";
import { isLoopback } from "../../base/hosts.ts";
import { type Pace, RolloutStoppedError } from "../rollout/rolling-change.ts";
import {
  clientsOfPreviousCa,
  isChangingOver,
  missingCas,
  prepareCertificates,
  requireOneEnsemble,
} from "./ca-review.ts";
import type { Deployment } from "./deployment.ts";
import { folderOf } from "./directory/ensemble-plan.ts";
import { hostFolder, ignoreSecrets, rewriteHostFolder } from "./directory/host-folders.ts";
import { HostUpdates, type UpdatePorts } from "./host-updates.ts";
import { chooseOrigin, type OriginRequest, requireValidSkips } from "./origin.ts";
import { publishChange } from "./publish-change.ts";
import { type EditChoice, reviewCommit, reviewEdits, reviewHosts, reviewUnseen } from "./review.ts";
import { requireSharedBackups } from "./shared-backups.ts";

/** What the operator has asked for. */
export interface ApplyRequest extends OriginRequest {
  readonly dryRun?: boolean;
  readonly edits?: EditChoice;
  readonly ignoreCommit?: boolean;
  readonly replaceCas?: boolean;
}

export interface ApplyPorts extends UpdatePorts {
  /** Rejects unless the operator agrees. */
  confirm(question: string): Promise<void>;
}

/** One run of `apply`, from the survey to the last host. */
export class ApplyRun {
  /** Whether a host may have been changed. */
  hasBegun = false;
  readonly #deployment: Deployment;
  readonly #request: ApplyRequest;
  readonly #ports: ApplyPorts;

  constructor(deployment: Deployment, request: ApplyRequest, ports: ApplyPorts) {
    this.#deployment = deployment;
    this.#request = request;
    this.#ports = ports;
  }

  /** @throws RolloutStoppedError, CertsError, DirectoryError */
  async run(pace: Pace): Promise<void> {
    const deployment = this.#deployment;
    const { print } = this.#ports;
    ignoreSecrets(deployment.plan);
    await this.#survey();
    const { ignoreCommit, edits } = this.#request;
    const commit = reviewCommit(deployment, ignoreCommit || edits === "discard", print);
    if (!(await this.#review())) return;
    await deployment.lock();
    this.hasBegun = true;
    deployment.files.save();
    deployment.record({});
    await publishChange(deployment, commit);
    await new HostUpdates(deployment, pace, this.#ports).run();
    refreshDirectory(deployment);
    print(
      `Done. Members up to date and serving: ${deployment.hosts.length} of ${deployment.plan.hosts.length}.`,
    );
    if (deployment.options.skippedIds.length > 0)
      print("Warning: a skipped host gets no settings or revocations until you apply without --skip.");
    if (isChangingOver(deployment))
      print(
        `The clients' old CA is still trusted. Give each application its new folder from ${deployment.clientCa.folders.directory}, and then run menagerie apply --retire-cas.`,
      );
  }

  async #survey(): Promise<void> {
    const deployment = this.#deployment;
    const { print } = this.#ports;
    const { joining } = deployment.plan;
    await deployment.survey();
    const holder = deployment.hosts.find(({ lockHolder }) => lockHolder)?.lockHolder;
    if (holder !== undefined) {
      const problem = `Another run is changing the hosts: ${holder}.`;
      if (!this.#request.dryRun) throw new RolloutStoppedError(problem);
      print(`Warning: ${problem}`);
    }
    for (const name of joining.filter((each) => !deployment.plan.hosts.some((host) => host.name === each)))
      print(
        `Warning: another member has taken the id of ${name}. After this run, repeat menagerie init --add ${name}.`,
      );
    const { hosts } = deployment.plan;
    for (const path of deployment.files.unusedBy(hosts))
      print(
        `Warning: no host gets ${path}. Put it directly into files, or into a host's folder there (${hosts.map(folderOf).join(", ")}). The folders tls and quorum-tls take only keystore.pem, truststore.pem and crl.pem.`,
      );
    requireValidSkips(deployment);
    requireOneEnsemble(deployment);
    chooseOrigin(deployment, this.#request, print);
  }

  /** Prints the plan. Resolves with whether it is to be applied. */
  async #review(): Promise<boolean> {
    const deployment = this.#deployment;
    const { print, confirm } = this.#ports;
    const { replaceCas = false, edits, dryRun } = this.#request;
    const problem = missingCas(deployment);
    if (problem !== undefined && !replaceCas) throw new RolloutStoppedError(problem);
    const hasUnseen = reviewUnseen(deployment, edits, replaceCas && !deployment.plan.isAdopted, print);
    if (replaceCas && problem === undefined && isChangingOver(deployment))
      print(
        "Warning: this run creates no CAs, but continues an earlier replacement. --retire-cas ends that.",
      );
    else if (replaceCas && !(await this.#replaceCas())) return false;
    if (deployment.options.retiresCas && !isChangingOver(deployment))
      print("Warning: no CA is being replaced, so there is none to retire. --replace-cas creates new ones.");
    prepareCertificates(deployment, print);
    const hasEdits = reviewEdits(deployment, edits, print);
    const hasWork = await reviewHosts(deployment, print);
    await requireSharedBackups(deployment);
    if (isChangingOver(deployment) && deployment.mayRetire(deployment.clientCa)) {
      print("Applications that still have the files of the old CA will be rejected.");
      for (const line of await clientsOfPreviousCa(deployment)) print(`  ${line}`);
    }
    if (dryRun) return false;
    if (hasUnseen || hasEdits || hasWork) await confirm("Apply?");
    return true;
  }

  /** Resolves with false after a dry run, which cannot go on without the new CAs. */
  async #replaceCas(): Promise<boolean> {
    const deployment = this.#deployment;
    const { print, confirm } = this.#ports;
    for (const line of [
      `Both CAs in ${deployment.plan.directory} will be replaced:`,
      "  1. The directory gets two new CAs, and a new key and certificate for each server and client.",
      "  2. The members switch to the new quorum CA, and trust both the old and the new client CA.",
      "  3. Applications keep working with their old files until you run menagerie apply --retire-cas.",
    ])
      print(line);
    if (this.#request.dryRun) return false;
    await confirm("Create the new CAs?");
    await deployment.lock();
    // The clients' CA comes last, because it marks the replacement as begun.
    for (const each of deployment.certificates.toReversed()) each.beginReplacement(deployment.hosts);
    deployment.record({});
    return true;
  }
}

/** An installation from a host's folder must not bring back earlier files. */
function refreshDirectory(deployment: Deployment): void {
  const { plan, files } = deployment;
  for (const host of plan.hosts.filter(({ name }) => !isLoopback(name))) {
    const state = deployment.hosts.find(({ id }) => id === host.id);
    const folder = join(plan.directory, folderOf(host));
    if (state !== undefined || existsSync(folder))
      rewriteHostFolder(folder, { ...(state && deployment.wanted(state)), ...hostFolder(plan, host, files) });
  }
  deployment.record({});
}
