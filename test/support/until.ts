const POLL_MS = 20;

/**
 * Polls `probe`, and resolves with its first value that is neither undefined nor false. An error from `probe`
 * counts as "not yet".
 *
 * @throws Error with `what` and the last poll's error after `deadlineMs`
 */
export async function until<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
  deadlineMs: number,
  pollMs = POLL_MS,
): Promise<T> {
  const deadline = performance.now() + deadlineMs;
  for (;;) {
    let reason: unknown;
    try {
      const value = await probe();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      reason = error;
    }
    if (performance.now() > deadline)
      throw new Error(`${what}: not within ${deadlineMs} ms`, { cause: reason });
    await new Promise((next) => setTimeout(next, pollMs));
  }
}
