import type { Fault, Kind } from "../base/arguments/index.ts";
import { sequentialPath, znodePath } from "../protocol/argument-kinds.ts";
import { OpCode } from "../protocol/opcode.ts";
import type { CreateMode } from "./call-options.ts";

interface CreateKind {
  readonly op: typeof OpCode.create2 | typeof OpCode.createContainer | typeof OpCode.createTTL;
  readonly flags: number;
  readonly path: Kind<string>;
}

const KINDS: Readonly<Record<CreateMode, CreateKind>> = {
  persistent: { op: OpCode.create2, flags: 0, path: znodePath },
  ephemeral: { op: OpCode.create2, flags: 1, path: znodePath },
  "persistent-sequential": { op: OpCode.create2, flags: 2, path: sequentialPath },
  "ephemeral-sequential": { op: OpCode.create2, flags: 3, path: sequentialPath },
  container: { op: OpCode.createContainer, flags: 4, path: znodePath },
  "persistent-ttl": { op: OpCode.createTTL, flags: 5, path: znodePath },
  "persistent-sequential-ttl": { op: OpCode.createTTL, flags: 6, path: sequentialPath },
};

/** The names of all modes. */
export const CREATE_MODES: readonly string[] = Object.keys(KINDS);

export function createKind(mode: CreateMode = "persistent"): CreateKind {
  return KINDS[mode];
}

/** Checks that the path and `ttlMs` suit the create mode. Returns the problem, or undefined if there is none. */
export function creationFault(
  path: unknown,
  mode: CreateMode = "persistent",
  ttlMs: number | undefined,
): Fault | undefined {
  const kind = KINDS[mode];
  const fault = kind.path.faultOf(path);
  if (fault !== undefined) return { at: `.path${fault.at}`, problem: fault.problem };
  if ((kind.op === OpCode.createTTL) === (ttlMs !== undefined)) return undefined;
  return ttlMs === undefined
    ? { at: ".ttlMs", problem: `must be given for the mode "${mode}"` }
    : { at: ".ttlMs", problem: `belongs to the ttl modes, not to "${mode}"` };
}
