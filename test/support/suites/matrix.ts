/** False only in `.ci/run` without `--full`, which has a time limit. test/README.md lists what that changes. */
export const IS_FULL_MATRIX = process.env.TEST_MATRIX !== "reduced";

/** Marks cases that only repeat a test on another version of Apache or Node.js, or on a smaller deployment. */
export function inFullMatrix<const T>(...cases: T[]): T[] {
  return IS_FULL_MATRIX ? cases : [];
}
