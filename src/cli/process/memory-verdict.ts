import { CliExit } from "../frame/cli-error.ts";

const MIB = 1024 * 1024;
/** A command below this size holds no data worth mentioning, so it is not the cause of a shortage. */
export const SMALL_BYTES: number = 40 * MIB;
/** A server has its own budget. The others hold no copy of the tree, and clients or child processes depend on them. */
const UNGUARDED = [
  "server",
  "ensemble",
  "proxy",
  "dashboard",
  "lock",
  "elect",
  "once",
  "rollout",
  "migrate",
  "apply",
];

const ELSEWHERE = "Run it on another machine or in a container of its own, or raise the limit.";
const STREAMED =
  "A backup from the running server needs little memory: menagerie backup LOCATION, without --data-dir.";

/** Whether the command of these arguments may be stopped. */
export function isGuarded([command = ""]: readonly string[]): boolean {
  return !UNGUARDED.includes(command);
}

/** One reading of a cgroup and of the command in it. */
export interface MemoryReading {
  readonly limitBytes: number;
  readonly roomBytes: number;
  readonly ownBytes: number;
  /** By how much the command has grown since shortly before the room became short. */
  readonly grownBytes: number;
}

/** It covers the kernel's own memory, and what a command allocates between two readings. */
function reserveOf({ limitBytes }: MemoryReading): number {
  return Math.min(limitBytes / 8, 32 * MIB + limitBytes / 32, 256 * MIB);
}

export function isShort(reading: MemoryReading): boolean {
  return reading.roomBytes < reserveOf(reading);
}

/** `exit` asks the main thread to end the process. `kill` does not wait for that thread. */
export function memoryVerdict(reading: MemoryReading): "continue" | "exit" | "kill" {
  const { roomBytes, ownBytes, grownBytes } = reading;
  const reserveBytes = reserveOf(reading);
  // A command that has stopped growing has not caused the shortage. Its garbage still makes its size vary.
  if (ownBytes < SMALL_BYTES || grownBytes < reserveBytes / 4 || !isShort(reading)) return "continue";
  return roomBytes < reserveBytes * 0.6 ? "kill" : "exit";
}

/** The error of a command that was stopped, with the way that fits. */
export function shortageLine(args: readonly string[], { limitBytes, ownBytes }: MemoryReading): string {
  const size = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;
  const problem = `The command was stopped unfinished at ${size(ownBytes)}, because its container or cgroup has almost reached its memory limit of ${size(limitBytes)}.`;
  const message = [problem, ELSEWHERE, ...alternativesTo(args)].join(" ");
  const error = { message, code: "NOMEMORY", exitCode: CliExit.failed };
  return `${args.includes("--json") ? JSON.stringify({ error }) : message}\n`;
}

function alternativesTo([command, ...rest]: readonly string[]): string[] {
  if (command === "export") return ["Smaller subtrees may fit.", STREAMED];
  return command === "backup" && rest.some((arg) => arg.startsWith("--data-dir")) ? [STREAMED] : [];
}
