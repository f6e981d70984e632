import type { Issue, Schema } from "../base/arguments/index.ts";
import { sequentialPath, znodePath } from "../protocol/argument-schemas.ts";
import { OpCode } from "../protocol/opcode.ts";
import type { CreateMode } from "./call-options.ts";
import { withChroot } from "./client-paths.ts";

interface CreateKind {
  readonly op: typeof OpCode.create2 | typeof OpCode.createContainer | typeof OpCode.createTTL;
  readonly flags: number;
  readonly path: Schema<string>;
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
export function creationIssue(
  path: unknown,
  mode: CreateMode = "persistent",
  ttlMs: number | undefined,
): Issue | undefined {
  const kind = KINDS[mode];
  const issue = kind.path.issueOf(path);
  if (issue !== undefined) return { at: `.path${issue.at}`, problem: issue.problem };
  if ((kind.op === OpCode.createTTL) === (ttlMs !== undefined)) return undefined;
  return ttlMs === undefined
    ? { at: ".ttlMs", problem: `must be given for the mode "${mode}"` }
    : { at: ".ttlMs", problem: `belongs to the ttl modes, not to "${mode}"` };
}

/** Prepends the chroot. A sequential "/" names a child of the chroot, so its slash must stay. */
export function serverPathOfCreate(chroot: string, path: string, mode: CreateMode | undefined): string {
  return createKind(mode).path === sequentialPath ? chroot + path : withChroot(chroot, path);
}
