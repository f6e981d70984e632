import { Perms, type WriteOp } from "../../client/index.ts";
import { exposes, writableByAdmins } from "../../protocol/acl-exposure.ts";
import { COUNTER_MAX, trailingSequence } from "../../protocol/counter-marker.ts";
import type { HistoricalZnodeJson, StepLine } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { markerOperations } from "../sequence-counter.ts";
import { aclFromEntries, dataOf } from "../znode-values.ts";

/** A sequence counter that has to be raised. */
export interface Raise {
  readonly path: string;
  readonly counter: number;
  /** Whether the undo restores sequential children, which new ones could overtake or collide with. */
  readonly isEssential: boolean;
}

/** An operation of a multi. It carries out a step of the plan, or helps to. */
export interface Write {
  readonly operation: WriteOp;
  readonly step?: StepLine;
  readonly raise?: Raise;
  /** Whether the next write belongs in the same multi. */
  readonly staysWithNext?: boolean;
}

/** A setACL, which no multi can hold. It has no step if the ACL is temporary. */
export interface UndoAclStep {
  readonly path: string;
  readonly acl: readonly ACL[];
  readonly step?: StepLine;
  /** Whether the znode gains readers. */
  readonly opens: boolean;
}

/** A txn of an undo: a multi, or an ACL change. */
export type UndoTxn = readonly Write[] | UndoAclStep;

/** The four phases of an undo, in their order. */
export interface Schedule {
  /** Removes what the old ACLs must not reveal, and restores what the present ones protect well enough. */
  readonly early: Write[];
  readonly acls: UndoAclStep[];
  /** Restores the data and the names that only the old ACLs protect. */
  readonly late: Write[];
  /** Replaces temporary ACLs. */
  readonly finalAcls: UndoAclStep[];
}

/**
 * Orders a plan so that no data and no name is ever under an ACL with more readers than it had.
 * @param counters the sequence counters that are lower now than they were, by path
 */
export function scheduleUndo(steps: readonly StepLine[], counters: ReadonlyMap<string, number>): Schedule {
  const schedule: Schedule = { early: [], acls: [], late: [], finalAcls: [] };
  const aclSteps = steps.filter(({ op }) => op === "setACL");
  const opening = new Set(aclSteps.filter(opens).map(({ path }) => path));
  const closing = new Set(aclSteps.filter(closes).map(({ path }) => path));
  const lateParents = new Set(closing);
  const neededPerms = new Map<string, number>();
  const need = (path: string, perms: number) => neededPerms.set(path, (neededPerms.get(path) ?? 0) | perms);
  const raises = raisesOf(steps, counters);
  const addRaise = (path: string, phase: Write[], staysWithNext: boolean) => {
    const raise = raises.get(path);
    if (raise === undefined) return;
    raises.delete(path);
    if (phase === schedule.late) need(path, Perms.create | Perms.delete);
    const [create, remove] = markerOperations(path, raise.counter);
    phase.push(
      { operation: create, raise, staysWithNext: true },
      { operation: remove, raise, staysWithNext },
    );
  };
  for (const step of steps) {
    const { op, path, before, after } = step;
    if (op === "delete")
      schedule.early.push({ step, operation: { type: "delete", path, version: before!.stat.version } });
    else if (op === "create") {
      const parent = parentOf(path)!;
      if (lateParents.has(parent)) lateParents.add(path);
      if (closing.has(parent)) need(parent, Perms.create);
      const phase = lateParents.has(path) ? schedule.late : schedule.early;
      addRaise(parent, phase, true);
      // The server may delete an empty container at any time.
      const isContainer = after!.mode === "container";
      phase.push({ step, operation: createOf(step), staysWithNext: isContainer || raises.has(path) });
      addRaise(path, phase, isContainer);
    } else if (op === "setData") {
      const isLate = closing.has(path) && after!.stat.dataLength > 0;
      let { version } = before!.stat;
      if (isLate) need(path, Perms.write);
      // Neither value may be under the other's ACL, so the znode is empty while its ACL changes.
      if (isLate && opening.has(path) && before!.stat.dataLength > 0) {
        schedule.early.push({ operation: { type: "set", path, data: "", version } });
        version = (version + 1) | 0;
      }
      const operation = { type: "set", path, data: dataOf({ path, ...after! }), version } as const;
      (isLate ? schedule.late : schedule.early).push({ step, operation });
    }
  }
  for (const path of [...raises.keys()]) addRaise(path, schedule.early, false);
  for (const step of aclSteps) {
    const path = step.path;
    const acl = aclOf(step.after!);
    const needed = neededPerms.get(step.path) ?? 0;
    if (acl.some(({ perms }) => (perms & Perms.admin) !== 0 && (perms & needed) !== needed)) {
      schedule.acls.push({ path, acl: writableByAdmins(acl), opens: opening.has(path) });
      schedule.finalAcls.push({ path, acl, step, opens: false });
    } else schedule.acls.push({ path, acl, step, opens: opening.has(path) });
  }
  return schedule;
}

/** Whether a step gives a znode new readers. */
export function opens({ op, before, after }: StepLine): boolean {
  return op === "setACL" && exposes(aclOf(before!), aclOf(after!));
}

function closes({ before, after }: StepLine): boolean {
  return exposes(aclOf(after!), aclOf(before!));
}

function raisesOf(steps: readonly StepLine[], counters: ReadonlyMap<string, number>): Map<string, Raise> {
  const parents = new Map(
    [...counters.keys()].map((path) => [path, { isNew: false, children: 0, sequential: 0 }]),
  );
  for (const { op, path } of steps) {
    if (op !== "create") continue;
    const own = parents.get(path);
    const parent = parents.get(parentOf(path)!);
    if (own !== undefined) own.isNew = true;
    if (parent === undefined) continue;
    parent.children++;
    if ((trailingSequence(path) ?? Infinity) < counters.get(parentOf(path)!)!) parent.sequential++;
  }
  const raises = new Map<string, Raise>();
  for (const [path, { isNew, children, sequential }] of parents) {
    const old = counters.get(path)!;
    if (isNew && sequential === 0 && children >= old) continue;
    // Each restored child advances the counter too, which must not exhaust it.
    const counter = old + children < COUNTER_MAX ? old : old - children;
    raises.set(path, { path, counter, isEssential: sequential > 0 });
  }
  return raises;
}

function createOf({ path, after }: StepLine): WriteOp {
  const { mode, ttlMs } = after!;
  const kind = mode === "ttl" ? ({ mode: "persistent-ttl", ttlMs: ttlMs! } as const) : { mode };
  return { type: "create", path, data: dataOf({ path, ...after! }), acl: aclOf(after!), ...kind };
}

function aclOf({ acl }: HistoricalZnodeJson): ACL[] {
  return aclFromEntries(acl);
}
