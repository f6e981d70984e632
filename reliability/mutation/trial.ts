// The requests to the test process, and the rule by which a mutant counts as killed.

/** One run of a test file. It stops at the first failure if `tests` is given. */
export interface Trial {
  readonly file: string;
  /** Vitest's ids of the tests to run. Without them, the coverage of the whole file is recorded. */
  readonly tests?: readonly string[] | undefined;
  readonly mutant?: string | undefined;
  /** The limits for a hang. Neither of them counts the time in which the process waits for a core. */
  readonly cpuMsMax: number;
  readonly idleMsMax: number;
}

/** A passed test, its cost, and the mutants that it covers. */
export interface PassedTest {
  readonly id: string;
  readonly cpuMs: number;
  readonly idleMs: number;
  readonly reached: readonly string[];
}

/** A failed test. `id` is missing if the file failed outside a test or the process had to be killed. */
export interface FailedTest {
  readonly id?: string | undefined;
  readonly text: string;
}

/** The result of a trial. */
export interface TrialOutcome {
  readonly passed: readonly PassedTest[];
  readonly failure?: FailedTest | undefined;
}

/** Runs trials. After `stop`, the next trial starts in a new process. */
export interface TrialRunner {
  run(trial: Trial): Promise<TrialOutcome>;
  stop(): void;
}

const counts = (failure: FailedTest | undefined): failure is FailedTest =>
  failure !== undefined && !/(Test|Hook) timed out/.test(failure.text);

/**
 * Returns the failure that kills the trial's mutant. A test must fail with the mutant, pass twice without it, and fail
 * with it again. This guards against flaky tests, tests that fail on every second run, and the leftovers of other
 * mutants. A Vitest timeout never counts.
 */
export async function notice(runner: TrialRunner, trial: Trial): Promise<FailedTest | undefined> {
  const { failure } = await runner.run(trial);
  if (!counts(failure)) return undefined;
  const again = { ...trial, tests: failure.id === undefined ? trial.tests : [failure.id] };
  const passesWithout = async () => (await runner.run({ ...again, mutant: undefined })).failure === undefined;
  if (!(await passesWithout())) {
    runner.stop();
    if (!(await passesWithout())) return undefined;
  }
  if (!(await passesWithout())) return undefined;
  const second = await runner.run(again);
  if (!(await passesWithout())) runner.stop();
  return counts(second.failure) ? second.failure : undefined;
}
