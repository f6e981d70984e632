/** One process's time with the lock. */
export interface Term {
  readonly name: string;
  /** Whether its process is running and still considers itself the holder. */
  isWorking(): boolean;
  /** When its work has stopped at the latest. It is set when its signal aborts. */
  stoppedByMs?: number;
}

/** Checks that nobody gets the lock while an earlier holder works, or is still within the time that it gets to stop. */
export class OneHolder {
  readonly terms: Term[] = [];
  violation: string | undefined;

  begin(term: Term, nowMs: number): void {
    this.terms.push(term);
    this.check(nowMs);
  }

  /** Call it also when a process resumes, because it may go on with its work then. */
  check(nowMs: number): void {
    const latest = this.terms.at(-1);
    const other = this.terms.slice(0, -1).find((term) => term.isWorking() || nowMs < (term.stoppedByMs ?? 0));
    if (other === undefined) return;
    const what = other.stoppedByMs === undefined ? "holds it too" : "is still stopping";
    this.violation ??= `at ${Math.round(nowMs)} ms, ${latest!.name} has the lock, and ${other.name} ${what}`;
  }
}
