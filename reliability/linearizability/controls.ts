import { MODELS, type ObjectOperation } from "../../sim/objects/operation-recorder.ts";
import type { CheckVerdict } from "../reports/report.ts";
import { checkObjects } from "./checker.ts";

/** Passes if the checker rejects at least one history of every model. */
export function mustReject(what: string, operations: readonly ObjectOperation[]): CheckVerdict {
  const verdicts = checkObjects(operations);
  const rejected = operations.filter(({ object }) => verdicts[object] === "Illegal");
  const unnoticed = MODELS.filter((model) => !rejected.some((operation) => operation.model === model));
  return {
    check: `the checker rejects ${what}`,
    scope: `${new Set(rejected.map(({ object }) => object)).size} of ${Object.keys(verdicts).length} histories`,
    findings: unnoticed.map((model) => `every history of a ${model} passed`),
  };
}

/**
 * Verifies that recorded histories are tight enough to show one stale read. In each, the first read that sees a change
 * gets the result of the read before it. That stays legal only if the change may have happened later.
 */
export function checkFalsified(operations: readonly ObjectOperation[]): CheckVerdict {
  const firstResults = new Map<string, string>();
  const falsified = new Set<string>();
  const changed = operations.map((operation) => {
    const { object, name, result = "" } = operation;
    if (name !== "read" || falsified.has(object)) return operation;
    const earlier = firstResults.get(object) ?? result;
    firstResults.set(object, earlier);
    if (earlier !== result) falsified.add(object);
    return { ...operation, result: earlier };
  });
  return mustReject(
    "one falsified read",
    changed.filter(({ object }) => falsified.has(object)),
  );
}
