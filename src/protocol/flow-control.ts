// The rules of flow control that a server and a proxy share (docs/internals/flow-control.md).

/** While this much output waits for a client, no further replies are produced for it. */
export const OUTPUT_BYTES_FULL: number = 1024 * 1024;
/** A connection is closed when more than this waits for its client. Watch events cannot be held back. */
export const OUTPUT_BYTES_MAX: number = 128 * 1024 * 1024;
/** This much output fits into the first packets of any link, so it is no sign of congestion. */
export const OUTPUT_BYTES_SMALL: number = 4 * 1024;
/** This much output can take a third of a timeout on a slow link. Checking for less would burden ordinary clients. */
const OUTPUT_BYTES_SLOW = 64 * 1024;

/** A connection's requests may always take this much, so that others cannot crowd out its pings. */
export const BACKLOG_BYTES_MIN: number = 16 * 1024;
/** A full backlog hides a close. If it has done so for this long during a handshake, the client may have given up. */
export const EARLY_OVERFLOW_MS = 500;

/** Marks a ping that a proxy sends for a silent client. Every server answers it like any other ping. */
export const PROXY_PING_XID = -800;

// These are fractions of the session's timeout.
/** Clients ping after a third. The output of a client that is silent for longer is checked. */
export const CHECKED_SILENCE: number = 2 / 5;
/**
 * Two checks fit between this and a third. A client times out 2/3 after its last reply, so a later reply must count as a
 * sign of life, or the session of a client that is then cut off would expire first.
 */
export const WAITING_SILENCE: number = 1 / 5;
/** The time between two checks of a silent client's output. */
export const CHECK_INTERVAL: number = 1 / 16;
/** The protocol requires a client to consider itself disconnected after this much silence. */
export const CLIENT_SILENCE_MAX: number = 2 / 3;
/** How long a client may receive output after its last sign of life. The rest is for it to notice the close. */
export const LEASE: number = 5 / 6;

/** After which fraction of the timeout the output of a silent client is checked. */
export function checkedSilence(isPinging: boolean, uncheckedBytes: number, isDelayed: boolean): number {
  return !isPinging && (isDelayed || uncheckedBytes > OUTPUT_BYTES_SLOW) ? WAITING_SILENCE : CHECKED_SILENCE;
}

/** What has become of a connection's output. */
export interface OutputStatus {
  /** The bytes that the client's machine has not acknowledged. */
  readonly pendingBytes: number;
  /** Whether it has acknowledged any since the previous check. */
  readonly isMoving: boolean;
}

/**
 * Whether a client that sends nothing is taking its replies. The C client sends no pings while it waits for replies.
 * @param isDelayed whether flow control delays its requests, so that it may have nothing to take
 */
export function isTakingReplies({ pendingBytes, isMoving }: OutputStatus, isDelayed: boolean): boolean {
  return isDelayed ? isMoving || pendingBytes === 0 : isMoving && pendingBytes > OUTPUT_BYTES_SMALL;
}
