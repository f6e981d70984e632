/**
 * Makes `signal.aborted` and `signal.throwIfAborted()` call `look` first, which may abort the signal. A loss is
 * normally detected through the event loop. Without this, code that resumes after a process pause could still see the
 * signal as not aborted.
 */
export function lookingSignal(signal: AbortSignal, look: () => void): AbortSignal {
  const { prototype } = AbortSignal;
  return Object.defineProperties(signal, {
    aborted: {
      get(): boolean {
        look();
        return Reflect.get(prototype, "aborted", signal);
      },
    },
    throwIfAborted: {
      value(): void {
        look();
        prototype.throwIfAborted.call(signal);
      },
    },
  });
}
