interface Subscribers {
  readonly callbacks: Set<() => void>;
  readonly listener: () => void;
}

const SUBSCRIBERS = new WeakMap<AbortSignal, Subscribers>();

/**
 * Calls `callback` when the signal is aborted, and returns a function that cancels this. All callbacks of a signal share
 * one listener, because Node.js searches the existing listeners whenever one is added or removed.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const { callbacks, listener } = SUBSCRIBERS.get(signal) ?? subscribe(signal);
  callbacks.add(callback);
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    SUBSCRIBERS.delete(signal);
    signal.removeEventListener("abort", listener);
  };
}

function subscribe(signal: AbortSignal): Subscribers {
  const callbacks = new Set<() => void>();
  const listener = (): void => {
    for (const callback of callbacks) callback();
  };
  const subscribers = { callbacks, listener };
  SUBSCRIBERS.set(signal, subscribers);
  signal.addEventListener("abort", listener, { once: true });
  return subscribers;
}
