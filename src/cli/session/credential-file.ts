import { readFileSync, statSync } from "node:fs";

/** What was read from pipes and devices, as in `--cert <(vault read …)`. A second read would be empty, or would block. */
const READ_ONCE = new Map<string, Buffer>();

/** Reads a file with certificates or settings, which a command reads again for each connection. */
export function readCredentialFile(name: string): Buffer {
  const kept = READ_ONCE.get(name);
  if (kept !== undefined) return kept;
  const bytes = readFileSync(name);
  if (!statSync(name).isFile()) READ_ONCE.set(name, bytes);
  return bytes;
}
