/**
 * Makes `signal.aborted` and `signal.throwIfAborted()` call `probe` first, which may abort the signal. A loss is
 * normally detected through the event loop. Without this, code that resumes after a process pause could still see the
 * signal as not aborted.
 */
export function selfCheckingSignal(signal: AbortSignal, probe: () => void): AbortSignal {
  const { prototype } = AbortSignal;
  return Object.defineProperties(signal, {
    aborted: {
      get(): boolean {
        probe();
        return Reflect.get(prototype, "aborted", signal);
      },
    },
    throwIfAborted: {
      value(): void {
        probe();
        prototype.throwIfAborted.call(signal);
      },
    },
  });
}
