import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { MODELS, type ObjectOperation } from "../../sim/objects/operation-recorder.ts";
import { type CheckVerdict, count } from "../reports/report.ts";

const PROGRAM = resolve(".cache/reliability/porcupine");
let isBuilt = false;

/** Returns the machine's Go. If there is none, it installs Go from conda-forge. */
function findGo(): string {
  if (spawnSync("go", ["version"]).status === 0) return "go";
  const prefix = resolve(".cache/reliability/go");
  const install = ["create", "--quiet", "--yes", "--prefix", prefix, "-c", "conda-forge", "go-nocgo"];
  if (!existsSync(`${prefix}/bin/go`)) spawnSync("micromamba", install, { stdio: "inherit" });
  return `${prefix}/bin/go`;
}

/** Compiles the checker once. A long run calls this first, so that a missing Go does not fail it at the end. */
export function buildChecker(): void {
  if (isBuilt) return;
  const args = ["build", "-buildvcs=false", "-o", PROGRAM];
  isBuilt =
    spawnSync(findGo(), args, { cwd: "reliability/linearizability/porcupine", stdio: "inherit" }).status ===
    0;
  if (!isBuilt)
    throw new Error("cannot build the linearizability checker: it needs Go 1.21 or later, or micromamba");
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
