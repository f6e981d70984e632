import { performance, sleep } from "../../base/real-time.ts";
import { shellWords } from "../../base/shell-words.ts";
import { printable } from "../../tools/printable.ts";
import { RolloutStoppedError } from "../../tools/rollout/rolling-change.ts";
import { Rollout } from "../../tools/rollout/rollout.ts";
import { RolloutLock } from "../../tools/rollout/rollout-lock.ts";
import { serverPoolOf } from "../../tools/rollout/server-pool.ts";
import { NOT_EXAMINED } from "../definitions/monitor.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { accessEnsemble, reportBadInput } from "../frame/members.ts";
import { printResult } from "../print/output.ts";
import { OperatorCommands } from "../process/operator-commands.ts";

/** The flags of `menagerie rollout`. Times are in seconds. */
export interface RolloutFlags extends AdminFlags {
  readonly dryRun?: boolean;
  readonly skip?: readonly number[];
  readonly timeout: number;
  readonly settle: number;
}

/** `menagerie rollout`: resolves with 0, or fails with 1 if a check or the command has stopped it. */
export function rollout(invocation: Invocation<RolloutFlags>): Promise<number> {
  const { trailing: template, flags, variables, output } = invocation;
  if (!template[0])
    throw new CliError(
      "Give a command after --, as in: menagerie rollout -- ssh -t {host} sudo systemctl restart zookeeper",
      NOT_EXAMINED,
      "USAGE",
    );
  const print = (message: string, fields: object = { type: "progress" }): void =>
    printResult(invocation, { ...fields, message }, [printable(message)]);
  return reportBadInput(output, async () => {
    const { ensemble, client } = await accessEnsemble(serverOf(flags, variables), flags, variables, {
      warn: output.err,
      opensSession: true,
      logsIn: true,
    });
    const skippedIds = [...new Set(flags.skip)];
    const timeoutMs = flags.timeout * 1000;
    const lock = new RolloutLock(client, print);
    const change = new Rollout(
      { template, skippedIds, timeoutMs, settleMs: flags.settle * 1000 },
      {
        ...serverPoolOf(await ensemble.all(), client),
        execute: (command) => commands.run(command),
        lock: (addresses) => lock.acquire(addresses),
        elapsedMs: performance.now,
        sleep,
        print,
      },
    );
    const report = (reason: string): string =>
      [reason, ...nextSteps(change, skippedIds)].map(printable).join("\n");
    const commands = new OperatorCommands(invocation, timeoutMs, () =>
      output.err(`${report("Interrupted.")}\n`),
    );
    try {
      if (flags.dryRun) {
        for (const step of (await change.plan()).steps)
          print(`Would run for server ${step.id} (${step.role}): ${shellWords(...step.command)}`, {
            type: "step",
            ...step,
          });
      } else {
        await change.run();
        print(`Done. Members changed and in sync: ${change.doneIds.length}.`, {
          type: "done",
          servers: change.doneIds,
        });
      }
      return CliExit.ok;
    } catch (error) {
      if (!(error instanceof RolloutStoppedError)) throw error;
      throw new CliError(report(`Stopped. ${error.message}`), CliExit.failed, "STOPPED");
    } finally {
      commands.close();
      await lock.release();
    }
  });
}

function nextSteps({ lastStep, doneIds }: Rollout, skippedIds: readonly number[]): string[] {
  if (lastStep === undefined) return ["No command was run."];
  const finished = [...skippedIds, ...doneIds];
  return [
    `Server ${lastStep.id} (${lastStep.address}) was the last to be changed. If it is down, read its log and start it before you stop any other.`,
    `Once \`menagerie status --cluster\` shows it serving, run this rollout again${finished.length > 0 ? ` with --skip ${finished}` : ""}.`,
  ];
}
