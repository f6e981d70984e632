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
export const INBOX_BYTES_MIN: number = 16 * 1024;
/** A full inbox hides a close. If it has done so for this long during a handshake, the client may have given up. */
export const EARLY_OVERFLOW_MS = 500;

/** Marks a ping that a proxy sends for a silent client. Every server answers it like any other ping. */
export const PROXY_PING_XID = -800;

// These are all the fractions of a session's timeout that flow control uses. The manual has them in one table.
/** The time between two checks of a silent client's output. Progress shows only when two checks are compared. */
export const CHECK_INTERVAL: number = 1 / 16;
/**
 * The longest that a client limit or the fair share leaves a connection without a reply. A client may have been silent
 * for a third when it sends a request, and gives up after two thirds without a reply.
 */
export const WAIT_MAX: number = 1 / 6;
/**
 * The output of a client that waits without pinging is checked after this silence, so that two checks end before a
 * third. A client times out 2/3 after its last reply. If a reply after a third were no sign of life, the session of a
 * client that is then cut off would expire first.
 */
export const WAITING_SILENCE: number = 1 / 5;
/** Clients ping after a third. The output of any client that is silent for longer is checked. */
export const CHECKED_SILENCE: number = 2 / 5;
/** The protocol requires a client to consider itself disconnected after this much silence. */
export const CLIENT_SILENCE_MAX: number = 2 / 3;
/** How long a client may receive output after its last sign of life. The rest is for it to notice the close. */
export const LEASE: number = 5 / 6;

/** What has become of a connection's output. */
export interface OutputStatus {
  /** The bytes that the client's machine has not acknowledged. */
  readonly pendingBytes: number;
  /** Whether it has acknowledged any since the previous check. */
  readonly isMoving: boolean;
}

/** The output that a client may not have received yet. */
export class UncheckedOutput {
  /** What was pending at the last check, and all output since. */
  bytes = 0;
  /** The same, without what even a slow link has delivered until the client's last frame. */
  recentBytes = 0;
  #heardMs = 0;

  add(bytes: number): void {
    this.bytes += bytes;
    this.recentBytes += bytes;
  }

  checked(pendingBytes: number): void {
    this.bytes = this.recentBytes = pendingBytes;
  }

  /** Output ages only up to a frame, so a client that falls silent is checked for all that it may still wait for. */
  heard(nowMs: number, timeoutMs: number): void {
    if (nowMs <= this.#heardMs) return;
    this.recentBytes = Math.max(
      0,
      this.recentBytes - (OUTPUT_BYTES_SLOW * (nowMs - this.#heardMs)) / timeoutMs,
    );
    this.#heardMs = nowMs;
  }
}

/** Records whether a client has pinged between replies since its last request, which kazoo 2.8 never does. */
export class PingHabit {
  pingsWhileReceiving = false;
  #repliedMs = Number.NEGATIVE_INFINITY;
  /** The time of the first reply since the last request or gap. */
  #receivingSinceMs = 0;

  /** Forgets the earlier replies, because a ping that was sent before them may have waited behind this request. */
  requested(): void {
    this.pingsWhileReceiving = false;
    this.#repliedMs = Number.NEGATIVE_INFINITY;
  }

  /** Records the reply to a request other than a ping. */
  replied(nowMs: number, timeoutMs: number): void {
    if (this.#isGap(nowMs, timeoutMs)) this.#receivingSinceMs = nowMs;
    this.#repliedMs = nowMs;
  }

  pinged(nowMs: number, timeoutMs: number): void {
    // Counting a ping that has crossed the first reply would close a healthy kazoo 2.8.
    const mayHaveCrossed = nowMs - this.#receivingSinceMs <= timeoutMs * CHECK_INTERVAL;
    if (!mayHaveCrossed && !this.#isGap(nowMs, timeoutMs)) this.pingsWhileReceiving = true;
  }

  /** A gap must exceed {@link WAIT_MAX} clearly, or a strict client limit would prolong a frozen client's locks. */
  #isGap(nowMs: number, timeoutMs: number): boolean {
    return nowMs - this.#repliedMs > timeoutMs * WAITING_SILENCE;
  }
}

/** What a server or a proxy knows about a client that sends nothing. */
export interface SilentClient {
  /** Whether its last frame was a ping, and its next ping would be read. */
  readonly isPinging: boolean;
  /** See {@link PingHabit}. */
  readonly pingsWhileReceiving: boolean;
  /** Whether flow control delays one of its requests, so that it may have nothing to take. */
  readonly isDelayed: boolean;
  /** Whether a request other than a ping has had its reply since the last sign of life. */
  readonly hasNewReply: boolean;
  /** The bytes of the watch events behind its last reply. */
  readonly eventBytes: number;
}

/**
 * Whether only pings keep the client alive. The machine of a frozen client goes on acknowledging, so that holds once a
 * client has pinged. But kazoo 2.8 pings only while it receives nothing, so it stops when its delayed requests resume.
 * If it keeps up with their replies, it waits for the server alone, and must not be closed for that. A client
 * that pings while it receives needs no such exception, which would prolong its locks if it froze.
 */
export function expectsPings(client: SilentClient, pendingBytes: number): boolean {
  const isKeepingUp = client.isDelayed && client.hasNewReply && pendingBytes <= OUTPUT_BYTES_SLOW;
  return client.isPinging && (client.pingsWhileReceiving || !isKeepingUp);
}

/** After which fraction of the timeout the output of a silent client is checked. */
export function checkedSilence(client: SilentClient, recentBytes: number): number {
  // Until a check shows otherwise, the client may have taken all its output.
  if (expectsPings(client, 0)) return CHECKED_SILENCE;
  return client.isDelayed || recentBytes > OUTPUT_BYTES_SLOW ? WAITING_SILENCE : CHECKED_SILENCE;
}

/**
 * Whether a silent client is taking its replies. The C client sends no pings while it waits for them. Watch events alone
 * do not count: a client that has all its replies pings, and a frozen one would keep its locks until its buffer is full.
 */
export function isTakingReplies(client: SilentClient, status: OutputStatus): boolean {
  return client.isDelayed ? status.isMoving || status.pendingBytes === 0 : isReplyMoving(client, status);
}

/** Whether the client's machine is acknowledging output that still contains a reply. */
export function isReplyMoving(client: SilentClient, { pendingBytes, isMoving }: OutputStatus): boolean {
  return isMoving && pendingBytes > Math.max(OUTPUT_BYTES_SMALL, client.eventBytes);
}

/**
 * Whether a connection that is blocked in both directions has stood still for two checks. kazoo reads nothing while its
 * write blocks, so each side would wait for the other until the session is lost.
 */
export function isDeadlocked(silentMs: number, timeoutMs: number): boolean {
  return silentMs >= 2 * CHECK_INTERVAL * timeoutMs;
}
