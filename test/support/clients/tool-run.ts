import { exitCodeOf } from "../../../src/cli/commands/files/terminal.ts";
import type { Client } from "../../../src/client/index.ts";
import { snapshotFileAt } from "../../../src/tools/toolkits/data-files.ts";
import { zxidInName } from "../../../src/tools/toolkits/snapshot-file.ts";
import type { CommandResult } from "../repository/checkout.ts";

/** Sets the root's data until the server has a snapshot of all earlier writes, and returns that file. */
export async function writeUntilSnapshot(zk: Client, dataDir: string): Promise<string> {
  const { mzxid } = await zk.set("/", "");
  while (zxidInName(snapshotFileAt(dataDir)) < mzxid)
    await Promise.all(Array.from({ length: 10 }, () => zk.set("/", "")));
  return snapshotFileAt(dataDir);
}

/** Runs an offline tool in this process. It reads `input` as the lines of its standard input. */
export async function runTool(
  tool: Parameters<typeof exitCodeOf>[0],
  input: readonly string[] = [],
): Promise<CommandResult> {
  const unread = [...input];
  const out: string[] = [];
  const err: string[] = [];
  const code = await exitCodeOf(tool, {
    out: (text) => out.push(text),
    err: (text) => err.push(text),
    readLine: async () => unread.shift(),
  });
  return { code, stdout: out.join(""), stderr: err.join("") };
}
