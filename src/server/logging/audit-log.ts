import { userInfo } from "node:os";
import { type AuditRecord, auditLevel, auditLine } from "../../admin/audit-log.ts";
import type { Log } from "../../base/ports.ts";
import type { AuditEvent } from "../../core/machine-event.ts";

/** The most writers that are remembered until history takes them, which it does every second. */
const WRITERS_MAX = 100_000;

/** Writes the audit log (`audit.enable`, operations 4.1): lines of the server's log, marked with `audit`. */
export class AuditLog {
  readonly #log: Log | undefined;
  /** The user recorded for the server's own actions: the system account that runs the process. */
  readonly #serverUser: string;
  #writers = new Map<string, string>();

  /** Without a log, it only remembers the writers for history (`history.recordClients`). */
  constructor(log: Log | undefined) {
    this.#log = log;
    this.#serverUser = accountName();
  }

  operation(event: AuditEvent): void {
    const isServers = event.operation === "ephemeralZNodeDeletionOnSessionCloseOrExpire";
    const user = isServers ? this.#serverUser : event.user;
    const session = String(event.session);
    if (this.#log !== undefined) this.#write({ ...event, session, user });
    if (isServers || event.result !== "success" || this.#writers.size >= WRITERS_MAX) return;
    const { ip, operation, result, clientName } = event;
    const name = clientName === undefined ? "" : `\tclient=${clientName}`;
    const key = `${session} ${ip} ${user}${name}`;
    if (!this.#writers.has(key))
      this.#writers.set(key, auditLine({ session, user, ip, operation, result }) + name);
  }

  /** Returns one line for each session, identity and address that has written since the last call. */
  takeWriters(): ReadonlyMap<string, string> {
    const writers = this.#writers;
    this.#writers = new Map();
    return writers;
  }

  server(operation: "serverStart" | "serverStop", result: "success" | "failure" | "invoked"): void {
    this.#write({ operation, result, user: this.#serverUser });
  }

  /** Records an action that an operator has requested over HTTP. */
  operator(record: AuditRecord): void {
    this.#write(record);
  }

  #write(record: AuditRecord): void {
    this.#log?.[auditLevel(record.result)]({ audit: true }, auditLine(record));
  }
}

function accountName(): string {
  try {
    return userInfo().username;
  } catch {
    // The user id has no account, which is common in containers.
    return String(process.getuid?.() ?? "");
  }
}
