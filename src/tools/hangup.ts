import { existsSync } from "node:fs";

/** The listener of a process that ignores SIGHUP. */
export function ignoreHangup(): void {}

/**
 * Makes a command ignore SIGHUP if this process does. Node.js resets the signals of its children, and a closing shell
 * signals the whole process group.
 */
export function inheritingHangup(command: string | readonly string[]): string | readonly string[] {
  if (!process.listeners("SIGHUP").includes(ignoreHangup) || !existsSync("/bin/sh")) return command;
  return typeof command === "string"
    ? `trap "" HUP; ${command}`
    : ["/bin/sh", "-c", 'trap "" HUP; exec "$@"', "sh", ...command];
}
