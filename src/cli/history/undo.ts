import { KeeperError } from "../../client/errors.ts";
import type { WriteOp } from "../../client/operations.ts";
import type { HistoryQuestion, StepLine } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import { CommandError, ShellExit } from "../shell/command-error.ts";
import { dataFromJson } from "../shell/data-text.ts";
import type { ShellClient } from "../shell/shell-client.ts";
import { inParallel } from "../shell/walk.ts";
import { printLine } from "./line-text.ts";
import type { LongOptions } from "./long-options.ts";
import { aclOf } from "./past-client.ts";
import type { PastContext } from "./past-context.ts";

const UNCHANGED = "Nothing was changed";

/** Shows the plan of an undo, asks, and carries it out. */
export async function undo(
  question: HistoryQuestion,
  options: LongOptions,
  context: PastContext,
): Promise<void> {
  const { client, console, isJson } = context;
  const { steps, conflicts, hasHidden } = await showPlan(question, context);
  const finish = (applied: number, text: string) =>
    console.out(isJson ? JSON.stringify({ type: "result", applied, conflicts, text }) : text);
  if (conflicts > 0 && (steps.length === 0 || !options.has("partial"))) {
    const advice = steps.length > 0 ? " Add --partial to undo the rest." : "";
    throw new CommandError(
      `${UNCHANGED}, because of ${counted(conflicts, "conflict")}.${advice}`,
      ShellExit.failed,
      "CONFLICT",
    );
  }
  if (steps.length === 0)
    return finish(0, `There is nothing to undo${hasHidden ? " in what you may read" : ""}.`);
  if (options.has("dry-run")) return finish(0, `${UNCHANGED}, because of --dry-run.`);
  if (client === undefined) {
    const text = `${UNCHANGED}, because a data directory is only read. Add --server HOST:PORT to make these changes there.`;
    if (options.has("yes")) throw new CommandError(text);
    return finish(0, text);
  }
  const operations = multiOf(steps, client);
  if (!options.has("yes")) await confirm(steps.length, context);
  await requireUnchanged(steps, client);
  await apply(operations, steps, client);
  finish(steps.length, `Undone with ${counted(steps.length, "change")}.`);
}

async function showPlan(
  question: HistoryQuestion,
  context: PastContext,
): Promise<{ steps: StepLine[]; conflicts: number; hasHidden: boolean }> {
  const steps: StepLine[] = [];
  let conflicts = 0;
  let hasHidden = false;
  for await (const line of context.ask(question)) {
    if (line.type === "step") steps.push(line);
    if (line.type === "conflict") conflicts++;
    hasHidden ||= line.type === "hidden";
    if (line.type !== "range" || question.zxid === undefined) printLine(line, context);
  }
  for (const text of warningsAbout(steps)) printLine({ type: "note", text }, context);
  return { steps, conflicts, hasHidden };
}

function* warningsAbout(steps: readonly StepLine[]): Generator<string> {
  if (steps.length > 1 && steps.some(({ op }) => op === "setACL"))
    yield "A multi cannot set ACLs, so they are set one by one after it. Until then, old data has the present ACL";
  const created = steps.filter(({ op }) => op === "create").map(({ path }) => path);
  const parentsOfSequential = new Set(created.filter((path) => /\d{10}$/.test(path)).map(parentOf));
  for (const path of created.filter((each) => parentsOfSequential.has(each)))
    yield `The sequence counter of ${path} cannot be restored. New sequential children may sort before the restored ones, or collide with them`;
}

function multiOf(steps: readonly StepLine[], client: ShellClient): WriteOp[] {
  const operations = steps.filter(({ op }) => op !== "setACL").map(operationOf);
  if ([...client.batches(operations, { operationsMax: Math.max(1, operations.length) })].length <= 1)
    return operations;
  throw new CommandError(
    `${UNCHANGED}: ${operations.length} changes exceed the size of one multi (jute.maxbuffer). Undo smaller subtrees, or use export --at and import.`,
  );
}

function operationOf({ op, path, before, after }: StepLine): WriteOp {
  if (after === null) return { type: "delete", path, version: before!.stat.version };
  const data = dataFromJson(after);
  if (op === "setData") return { type: "set", path, data, version: before!.stat.version };
  const kind =
    after.mode === "ttl" ? ({ mode: "persistent-ttl", ttlMs: after.ttlMs! } as const) : { mode: after.mode };
  return { type: "create", path, data, acl: aclOf(after), ...kind };
}

async function confirm(count: number, { prompt }: PastContext): Promise<void> {
  if (prompt === undefined)
    throw new CommandError(`${UNCHANGED}, because there is no terminal to ask at. Add --yes to confirm.`);
  const reply = await prompt(`Make ${counted(count, "change")}? [y/N] `);
  if (!/^y(es)?$/i.test(reply.trim())) throw new CommandError(`${UNCHANGED}.`);
}

/** A version check cannot tell a znode from one that was deleted and created again while the user was thinking. */
async function requireUnchanged(steps: readonly StepLine[], client: ShellClient): Promise<void> {
  await client.sync("/");
  await inParallel(steps, async ({ path, before }) => {
    const stat = await client.exists(path);
    const isSame =
      before === null
        ? stat === null
        : stat?.mzxid === Number(before.stat.mzxid) && stat.aversion === before.stat.aversion;
    if (!isSame) throw overtaken(path);
  });
}

async function apply(
  operations: readonly WriteOp[],
  steps: readonly StepLine[],
  client: ShellClient,
): Promise<void> {
  let applied = 0;
  try {
    if (operations.length > 0) await client.multi(operations);
    applied = operations.length;
    for (const { path, before, after } of steps.filter(({ op }) => op === "setACL")) {
      await client.setAcl(path, aclOf(after!), { aversion: before!.stat.aversion });
      applied++;
    }
  } catch (error) {
    const { message, code } = error as KeeperError;
    const isRefusal = error instanceof KeeperError;
    if (isRefusal && applied === 0 && ["BADVERSION", "NODEEXISTS", "NONODE", "NOTEMPTY"].includes(code))
      throw overtaken(error.path);
    const known = applied === 0 ? UNCHANGED : `Only ${applied} of ${steps.length} changes were made`;
    const outcome = isRefusal ? known : "The changes may have been made. Run undo again to see what is left";
    throw new CommandError(`${message}\n${outcome}.`, ShellExit.failed, code);
  }
}

function overtaken(path: string | undefined): CommandError {
  return new CommandError(
    `${UNCHANGED}: somebody has changed ${path} since the plan was made. Run undo again.`,
    ShellExit.failed,
    "CONFLICT",
  );
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
