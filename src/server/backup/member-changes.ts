import { epochOf } from "../../protocol/zxid.ts";
import type { ServerBackupContext } from "./backup-context.ts";

/** This many early backups may follow each other at once. Replacing one host takes about four. */
const BURST = 10;
/** Once those are used up, as by a member that restarts in a loop, there is one early backup in this time. */
const REFILL_MS = 300_000;

/**
 * Decides when a leader takes a backup before its interval has passed.
 *
 * The log of a member that has received a snapshot begins there. If that member led before the next backup, it could
 * not continue the previous one. A branch is recognised by the names of its members, so backups must also follow each
 * change of those. A new epoch counts too, because the previous leader may not have finished such a backup.
 */
export class MemberChanges {
  readonly #context: Pick<ServerBackupContext, "view" | "machine" | "ports">;
  #backedUp = "";
  #backedUpServers = "";
  /** When the whole burst is available again, on the monotonic clock. */
  #refilledAtMs = Number.NEGATIVE_INFINITY;

  constructor(context: Pick<ServerBackupContext, "view" | "machine" | "ports">) {
    this.#context = context;
  }

  /** Notes that a backup begins, which covers all changes so far. */
  backupBegins(): void {
    this.#backedUp = this.#state();
    this.#backedUpServers = this.#servers();
  }

  /** Returns whether an early backup is due and allowed, and counts it if so. */
  admitsBackup(): boolean {
    const nowMs = this.#context.ports.clock.now().elapsedMs;
    // A restart adds or removes no server, so this lets any number of hosts be replaced without allowing a flood.
    if (this.#servers() !== this.#backedUpServers) this.#refilledAtMs = nowMs;
    if (this.#refilledAtMs - nowMs > (BURST - 1) * REFILL_MS || this.#state() === this.#backedUp)
      return false;
    this.#refilledAtMs = Math.max(this.#refilledAtMs, nowMs) + REFILL_MS;
    return true;
  }

  /** The members without their roles. */
  #servers(): string {
    const lines = this.#context.view.quorum()?.membership ?? [];
    return lines
      .filter((line) => line.startsWith("server."))
      .map((line) => line.replace(/:(participant|observer)\b/, ""))
      .join();
  }

  #state(): string {
    const { view, machine } = this.#context;
    const quorum = view.quorum();
    if (quorum === null) return "";
    return [epochOf(machine().database.lastProcessedZxid), quorum.sentSnapshots, ...quorum.membership].join();
  }
}
