import type { Client } from "./client.ts";
import type { ClientPorts } from "./client-ports.ts";
import type { ClientState } from "./types.ts";

/** The longest outage that passes without a warning. */
export const SILENT_MS_MAX = 15_000;
const REPEAT_MS = 300_000;

/** The states in which a client that has not ended tries to connect. */
const DISCONNECTED: readonly ClientState[] = ["connecting", "suspended", "expired"];

const AFTER_ROLLBACK = "If the servers' data was deleted or restored on purpose, restart this program";

/** The client can prove a rollback only after a session timeout. Until then, it sees only rejected handshakes. */
function mayBeRolledBack({ state, rollback, connectionFailures }: Client): boolean {
  const isRejected = connectionFailures.some(({ kind }) => kind === "rejected");
  return state === "suspended" && isRejected && rollback === undefined;
}

export interface OutageOptions extends Pick<ClientPorts, "clock" | "timer"> {
  readonly afterMs: number;
  /** Whether `connect` reports the failure of the first connection. */
  readonly skipsFirst: boolean;
  hasEnded(): boolean;
  reason(): string;
  warn(message: string): void;
}

/** Says why a client is not connected, because it keeps trying and a program may have no call that would fail. */
export function warnOfOutages(client: Client, options: OutageOptions): void {
  const { clock, timer, afterMs } = options;
  let cancel: (() => void) | undefined;
  const warnAfter = (delayMs: number, sinceMs: number): void => {
    cancel = timer.after(delayMs, () => {
      warnAfter(REPEAT_MS, sinceMs);
      const seconds = Math.round((clock.now().elapsedMs - sinceMs) / 1000);
      const outage = `not connected to ZooKeeper for ${seconds} s, and still trying: ${options.reason()}`;
      options.warn(mayBeRolledBack(client) ? `${outage}. ${AFTER_ROLLBACK}` : outage);
    });
  };
  const changed = (state: ClientState): void => {
    if (options.hasEnded() || !DISCONNECTED.includes(state)) {
      cancel?.();
      cancel = undefined;
    } else if (cancel === undefined) warnAfter(afterMs, clock.now().elapsedMs);
  };
  client.on("state", changed);
  if (!options.skipsFirst) changed(client.state);
}
