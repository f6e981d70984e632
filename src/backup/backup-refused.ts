/** The names of the reasons for a refusal. docs/backup.md explains each. */
export type RefusalKind =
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
  | "usage";

/** A backup cannot be taken or restored. The message tells the operator what is wrong, where, and what to do. */
export class BackupRefused extends Error {
  override readonly name = "BackupRefused";
  readonly kind: RefusalKind;

  constructor(kind: RefusalKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** Whether `error` is a refusal of one of these kinds. */
export function isRefusal(error: unknown, ...kinds: readonly RefusalKind[]): error is BackupRefused {
  return error instanceof BackupRefused && kinds.includes(error.kind);
}

/** The refusal of a stored file that is not as it was written. */
export function damaged(kind: "broken" | "cut" | "missing", where: string, detail: string): BackupRefused {
  return new BackupRefused(kind, `${where} is ${kind}: ${detail}`);
}

/** The refusal to back up data that is known to be incomplete. `finding` consists of whole sentences. */
export function damagedSource(name: string, finding: string): BackupRefused {
  return new BackupRefused(
    "broken",
    `The data of ${name} is damaged, so no backup was taken: ${finding} Back up another member, or run ` +
      '"menagerie backup --allow-partial" to save what is readable',
  );
}

/** The refusal of a file that some other program wrote. */
export function notABackup(where: string): BackupRefused {
  return new BackupRefused("foreign", `${where} is foreign: it was not written by "menagerie backup"`);
}
