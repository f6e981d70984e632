import { withoutUrlPasswords } from "../base/shown-path.ts";

/** The names of the reasons for a rejection. `menagerie backup --help` explains those that reach users. */
export type RejectionKind =
  | "broken"
  | "cut"
  | "foreign"
  | "diverged"
  | "missing"
  | "archived"
  | "denied"
  | "partial"
  | "newer-format"
  | "password"
  | "out-of-range"
  | "log-gone"
  | "unreachable"
  | "disk"
  | "usage";

/** A backup cannot be taken or restored. The message tells the operator what is wrong, where, and what to do. */
export class BackupRejectedError extends Error {
  override readonly name = "BackupRejectedError";
  readonly kind: RejectionKind;

  constructor(kind: RejectionKind, message: string) {
    super(withoutUrlPasswords(message));
    this.kind = kind;
  }
}

/** Whether `error` is a rejection of one of these kinds. */
export function isRejection(
  error: unknown,
  ...kinds: readonly RejectionKind[]
): error is BackupRejectedError {
  return error instanceof BackupRejectedError && kinds.includes(error.kind);
}

/** The error for a stored file that has changed since it was written. */
export function damaged(
  kind: "broken" | "cut" | "missing",
  where: string,
  detail: string,
): BackupRejectedError {
  return new BackupRejectedError(kind, `${where} is ${kind}: ${detail}`);
}

/** The error for backing up data that is known to be incomplete. `finding` consists of whole sentences. */
export function damagedSource(name: string, finding: string): BackupRejectedError {
  return new BackupRejectedError(
    "broken",
    `The data of ${name} is damaged, so no backup was taken: ${finding} Back up another member, or run ` +
      '"menagerie backup --allow-partial" to save what is readable',
  );
}

/** The error for a file that some other program wrote. */
export function notABackup(where: string): BackupRejectedError {
  return new BackupRejectedError(
    "foreign",
    `${where} does not belong here: it was not written by "menagerie backup"`,
  );
}
