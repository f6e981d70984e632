let accepted = 0;

/** Notes that this process has accepted a connection. */
export function noteAccept(): void {
  accepted++;
}

/**
 * Returns a function like `setImmediate` that also waits while connections keep arriving. Node.js accepts only one per
 * event-loop turn, so a batch that ended with the turn would hold only one new session.
 */
export function afterAccepts(): (then: () => void) => void {
  let seen = accepted;
  const probe = (then: () => void): void => {
    if (seen === accepted) then();
    else setImmediate(probe, then);
    seen = accepted;
  };
  return (then) => setImmediate(probe, then);
}
