import type { Rng } from "../../base/ports.ts";
import type { SaslInitiator } from "../../protocol/sasl/mechanism.ts";
import type { ServerAddress } from "../connect-string.ts";
import type { Session } from "../types.ts";

/** The options of the client's state machine. Durations are in milliseconds and sizes in bytes. */
export interface ClientMachineOptions {
  readonly servers: readonly ServerAddress[];
  readonly isShuffled: boolean;
  readonly preferredServers?: readonly ServerAddress[];
  /** The prefix that is removed from the paths that the server sends, or "" for none. */
  readonly chroot: string;
  readonly clientName?: string | undefined;
  readonly sessionTimeoutMs: number;
  readonly session: Session | undefined;
  readonly allowsReadOnly: boolean;
  /** Whether a new session follows an expired one. */
  readonly renewsSession: boolean;
  /** Whether the client keeps its session when its servers have an older state than it has seen. */
  readonly waitsAfterRollback?: boolean;
  /** Whether the session moves between servers without a connection loss where that is possible (`client/move`). */
  readonly movesSession?: boolean;
  /** Starts a SASL exchange on a new connection. With "external", the host performs the steps. */
  readonly startSasl: (() => SaslInitiator) | "external" | undefined;
  readonly pendingCallsMax: number;
  readonly requestBytesMax: number;
  readonly replyBytesMax: number;
  readonly backoffInitialMs: number;
  readonly backoffMaxMs: number;
  readonly rng: Rng;
}
