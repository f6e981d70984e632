import type { SpawnOptions } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { spawnChild } from "../../support/processes/spawn-child.ts";

/** Only guards against hangs. An emulated processor is ten to twenty times slower than its host. */
export const DEADLINE_MS = 600_000;

/** Resolves with the standard output of a command, or rejects with all its output. */
export async function run(command: readonly string[], options: SpawnOptions = {}): Promise<string> {
  const child = spawnChild(command, { stdio: ["ignore", "pipe", "pipe"], timeout: DEADLINE_MS, ...options });
  const [out, err, [code]] = await Promise.all([
    text(child.stdout!),
    text(child.stderr!),
    once(child, "exit"),
  ]);
  if (code !== 0) throw new Error(`${command.join(" ")} ended with ${code}\n${out}${err}`);
  return out.trimEnd();
}
