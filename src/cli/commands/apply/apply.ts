import { hostname } from "node:os";
import { resolve } from "node:path";
import { decodeText } from "../../../base/decode-text.ts";
import type { MemberStatus } from "../../../monitor/types.ts";
import { type ApplyRequest, ApplyRun } from "../../../tools/apply/apply-run.ts";
import { Deployment } from "../../../tools/apply/deployment.ts";
import { savedPlan } from "../../../tools/apply/directory/saved-plan.ts";
import { HostShell } from "../../../tools/apply/host-shell.ts";
import { showsEnsemble } from "../../../tools/apply/origin.ts";
import { CertsError } from "../../../tools/certs/certs-error.ts";
import { printable } from "../../../tools/printable.ts";
import { RolloutStoppedError } from "../../../tools/rollout/rolling-change.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { confirm } from "../../frame/confirmation.ts";
import type { Invocation } from "../../frame/definition.ts";
import { promptPassword } from "../../frame/password-prompt.ts";
import { withExitCode } from "../init/directory-errors.ts";
import { requireLoadedEnsemble } from "../init/loaded-ensemble.ts";
import { editMembers } from "../member.ts";

/** The flags of `menagerie apply`. Times are in seconds. */
export interface ApplyFlags extends ApplyRequest {
  readonly dir: string;
  readonly yes?: boolean;
  readonly retireCas?: boolean;
  readonly skip?: readonly number[];
  readonly timeout: number;
  readonly settle: number;
  readonly printOrigin?: boolean;
}

/** What a step on a host may take in addition to the start of its server. */
const STEP_SECONDS = 120;
const SIGNALS = ["SIGINT", "SIGTERM"] as const;
const UNCHANGED = "No host was changed.";

/** `menagerie apply` @throws CliError */
export async function apply(invocation: Invocation<ApplyFlags>): Promise<number> {
  const { flags, variables, output } = invocation;
  if (flags.printOrigin) return printOrigin(invocation);
  if ((flags.from ?? flags.branch) !== undefined && flags.recreate !== "backup")
    throw new CliError("--from and --branch need --recreate backup.");
  if (flags.keepSessions && flags.recreate !== "backup")
    throw new CliError("--keep-sessions needs --recreate backup.");
  if (flags.from !== undefined && !/^(s3:\/)?\//i.test(flags.from))
    throw new CliError("--from must be an absolute path on the hosts, or s3://bucket/prefix.");
  const shell = new HostShell(variables, (flags.timeout + STEP_SECONDS) * 1000, (host) =>
    promptPassword(process.stdin, `Password for sudo on ${host}`, output.err),
  );
  let run: ApplyRun | undefined;
  const interrupted = (signal: NodeJS.Signals): void => {
    const unfinished =
      "The last host above may be only partly updated. Run the same command again to finish.";
    output.err(`\nInterrupted. ${run?.hasBegun ? unfinished : UNCHANGED}\n`);
    process.kill(process.pid, signal);
  };
  for (const signal of SIGNALS) process.once(signal, interrupted);
  try {
    run = runOf(invocation, shell);
    await run.run({ timeoutMs: flags.timeout * 1000, settleMs: flags.settle * 1000 });
    return CliExit.ok;
  } catch (error) {
    const isOfSystem = error instanceof Error && "syscall" in error;
    if (!(isOfSystem || error instanceof RolloutStoppedError || error instanceof CertsError))
      throw withExitCode(error);
    const outcome = run?.hasBegun ? "Correct the cause, and run menagerie apply again." : UNCHANGED;
    const lines = `Stopped. ${(error as Error).message}\n${outcome}`.split("\n");
    throw new CliError(lines.map(printable).join("\n"), CliExit.failed, "STOPPED");
  } finally {
    await shell.close();
    for (const signal of SIGNALS) process.off(signal, interrupted);
  }
}

function runOf({ flags, variables, output, prompt }: Invocation<ApplyFlags>, shell: HostShell): ApplyRun {
  const directory = resolve(flags.dir);
  const plan = savedPlan(directory);
  if (plan === undefined)
    throw new CliError(
      `${directory} has no ensemble. Name the directory that menagerie init wrote with --dir. A Git clone has only its settings, so add the other files from a colleague's copy.`,
    );
  // The rehearsal of a restore installs a new ensemble from the backups of the loaded one.
  if (plan.isAdopted || flags.from === undefined) requireLoadedEnsemble(plan, variables);
  const user = variables.USER ?? variables.USERNAME;
  const deployment = new Deployment(plan, shell, {
    skippedIds: flags.skip ?? [],
    retiresCas: flags.retireCas === true,
    timeoutSeconds: flags.timeout,
    author: printable(`${user ? `${user}@` : ""}${hostname()}:${directory}`),
  });
  return new ApplyRun(deployment, flags, {
    print: (line) => output.out(`${printable(line)}\n`),
    editMembers,
    async confirm(question) {
      if (!flags.yes) await confirm(await prompt(), question, "No host was changed");
    },
  });
}

/** Tells the script of a host's folder what its server starts from, given `status --json` of the other hosts. */
async function printOrigin({ readInput, output }: Invocation<ApplyFlags>): Promise<number> {
  const text = decodeText(await readInput());
  try {
    const members: MemberStatus[] = JSON.parse(text).members;
    output.out(members.some(showsEnsemble) ? "leader\n" : "empty\n");
    return CliExit.ok;
  } catch {
    throw new CliError("The status of the other hosts cannot be read.");
  }
}
