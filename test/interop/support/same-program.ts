import { expect } from "vitest";
import {
  type ServerKind,
  type ServerProcessOptions,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { compareWithApache } from "./apache-answers.ts";
import { type ProgramOptions, type ProgramResult, runProgram } from "./program.ts";
import { SUBJECT } from "./suite.ts";

/** Every client runs on our server and on this one. */
const REFERENCE: ServerKind = "apache-3.8";

const CONFIG = {
  extendedTypesEnabled: true,
  maxClientCnxns: 0,
  "DigestAuthenticationProvider.superDigest": "super:lK75jTNcA+U9vtVEw5vB51mj/w4=",
};

async function runOn(
  kind: ServerKind,
  command: (address: string) => readonly string[],
  options: ServerProcessOptions,
  program: ProgramOptions,
): Promise<ProgramResult> {
  const subject = await startServerProcess(kind, { ...options, config: { ...CONFIG, ...options.config } });
  try {
    const result = await runProgram(command(subject.address), subject, program);
    expect(`${kind}: exit ${result.exitCode}\n${result.exitCode === 0 ? "" : tail(result)}`).toBe(
      `${kind}: exit 0\n`,
    );
    return result;
  } finally {
    await subject.dispose();
  }
}

function tail(result: ProgramResult): string {
  return `${result.lines.slice(-5).join("\n")}\n${result.stderr.slice(-4000)}`;
}

/**
 * Runs a client program on our server and on Apache 3.8, and expects the same output. `command` gets `host:port`.
 * Returns the lines for further assertions.
 */
export async function expectSameRun(
  command: (address: string) => readonly string[],
  program: ProgramOptions = {},
  options: ServerProcessOptions = {},
): Promise<readonly string[]> {
  const ours = await runOn(SUBJECT, command, options, program);
  await compareWithApache(
    async () => (await runOn(REFERENCE, command, options, program)).lines,
    (theirs) => expect(ours.lines).toEqual(theirs),
  );
  return ours.lines;
}
