import { existsSync, readFileSync } from "node:fs";

const MESSAGE_CHARS = 200;

/** A CI service may keep only the end of the output, so the list of failures has the start of each message. */
const firstLine = (messages) => (messages?.[0] ?? "no message").split("\n")[0].slice(0, MESSAGE_CHARS);

/**
 * The counts in one vitest JSON report. A file that failed to load has no failed test, so it counts as one failure. So
 * does a missing or unreadable report.
 */
export function totalsOf(file) {
  if (!existsSync(file)) return { passed: 0, failed: 1, skipped: 0, reasons: [`no report ${file}`] };
  const totals = { passed: 0, failed: 0, skipped: 0, reasons: [] };
  let report;
  try {
    report = JSON.parse(readFileSync(file, "utf8"));
  } catch (error) {
    return { passed: 0, failed: 1, skipped: 0, reasons: [`${file}: ${error.message}`] };
  }
  for (const suite of report.testResults) {
    let failedHere = 0;
    for (const test of suite.assertionResults) {
      if (test.status === "passed") totals.passed++;
      else if (test.status === "failed") {
        failedHere++;
        totals.reasons.push(`${suite.name}: ${test.fullName}: ${firstLine(test.failureMessages)}`);
      } else totals.skipped++;
    }
    if (suite.status === "failed" && failedHere === 0) {
      failedHere = 1;
      totals.reasons.push(`${suite.name}: ${suite.message || "the file failed"}`);
    }
    totals.failed += failedHere;
  }
  if (report.testResults.length === 0) {
    totals.failed++;
    totals.reasons.push(`${file}: no test ran`);
  }
  return totals;
}

/**
 * The counts of one CI step. A step without a report counts as one check. A step with a report also fails on a non-zero
 * exit code, which is how vitest reports an unhandled error.
 */
export function totalsOfStep(name, exit, reportFile) {
  const totals =
    reportFile === undefined
      ? { passed: exit === 0 ? 1 : 0, failed: 0, skipped: 0, reasons: [] }
      : totalsOf(reportFile);
  if (exit === 0 || totals.failed > 0) return totals;
  return { ...totals, failed: 1, reasons: [`${name} ended with exit code ${exit}`] };
}
