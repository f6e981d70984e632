import { execFile } from "node:child_process";

/** Runs a proof and returns its report. Rejects with the report if the proof has a finding. */
export function prove(...args: string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ["scripts/prove.mjs", ...args], (error, report) =>
      error === null ? resolve(report) : reject(new Error(`${error.message}\n${report}`)),
    );
  });
}
