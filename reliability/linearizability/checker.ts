import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { MODELS, type ObjectOperation } from "../../sim/objects/operation-recorder.ts";
import { buildGoProgram } from "../../test/support/processes/go.ts";
import { type CheckVerdict, count } from "../reports/report.ts";

const PROGRAM = resolve(".cache/reliability/porcupine");

/** Compiles the checker once. A long run calls this first, so that a missing Go does not fail it at the end. */
export function buildChecker(): void {
  buildGoProgram("reliability/linearizability/porcupine", PROGRAM);
}

/** Returns Porcupine's verdict for each object. "Unknown" means a timeout. Failures are visualized in `folder`. */
export function checkObjects(
  operations: readonly ObjectOperation[],
  folder?: string,
): Record<string, "Ok" | "Illegal" | "Unknown"> {
  buildChecker();
  if (folder !== undefined) mkdirSync(folder, { recursive: true });
  const options = { input: JSON.stringify(operations), encoding: "utf8", maxBuffer: 2 ** 28 } as const;
  return JSON.parse(execFileSync(PROGRAM, folder === undefined ? [] : [folder], options));
}

/** Returns one verdict per model. An undecided history is a finding, and so is a model without writes or reads. */
export function linearizability(
  title: string,
  operations: readonly ObjectOperation[],
  folder: string,
): CheckVerdict[] {
  return MODELS.map((model) => {
    const own = operations.filter((operation) => operation.model === model);
    const verdicts = Object.entries(checkObjects(own, folder));
    const findings = verdicts
      .filter(([, verdict]) => verdict !== "Ok")
      .map(([object, verdict]) => `${object} is ${verdict === "Illegal" ? "not linearizable" : "undecided"}`);
    if (!own.some(({ result }) => result === "OK")) findings.push("no write succeeded");
    // Writes alone can be ordered in almost any way. It takes a read to show that one was lost.
    if (!own.some(({ name, result }) => name === "read" && result !== undefined))
      findings.push("no read was answered");
    const sent = own.filter(({ name }) => name !== "expire");
    const unanswered = sent.filter(({ result }) => result === undefined);
    const scope = `${count(sent.length)} operations on ${count(verdicts.length)} objects, ${count(unanswered.length)} unanswered`;
    return { check: `${title}: ${model}`, scope, findings };
  });
}
