import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import { runCommandLine } from "../../../src/cli/frame/run-command-line.ts";
import type { ServerProcess } from "../servers/server-process.ts";

/** The settings with which `menagerie leader transfer` finds and may use a member's AdminServer. */
export const WITH_ADMIN_SERVER = {
  "admin.enableServer": true,
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": 0,
  "admin.trustLocalCallers": true,
};

/** Runs `menagerie leader transfer` against a member, and returns its exit code and all that it printed. */
export async function transferCommand(
  at: Pick<ServerProcess, "address">,
  ...args: string[]
): Promise<{ exitCode: number; text: string }> {
  let text = "";
  const print = (more: string): void => void (text += more);
  const exitCode = await runCommandLine(PROGRAM, ["leader", "transfer", ...args, "--server", at.address], {
    variables: {},
    output: { out: print, err: print },
    prompt: async () => undefined,
    readInput: async () => new Uint8Array(0),
  });
  return { exitCode, text };
}
