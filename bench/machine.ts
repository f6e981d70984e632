import { spawnSync } from "node:child_process";
import { availableParallelism, cpus, loadavg, release, totalmem } from "node:os";

/** Runs a command and returns what it printed. */
export function output(command: string, args: readonly string[]): string {
  const { stdout, stderr } = spawnSync(command, args, { encoding: "utf8" });
  return `${stdout ?? ""}${stderr ?? ""}`.trim();
}

export function isInstalled(command: string): boolean {
  return spawnSync("sh", ["-c", `command -v ${command}`], { stdio: "ignore" }).status === 0;
}

/** Whether the load generator can be pinned to one of several CPUs. */
export const canPin = (): boolean => availableParallelism() > 1 && isInstalled("taskset");

/** Describes the machine that the figures were measured on. */
export function describeMachine(): Record<string, string | number> {
  const java = /^\S+ [\d.]+/m.exec(output("java", ["--version"]))?.[0] ?? "none";
  return {
    processors: `${availableParallelism()} x ${cpus()[0]?.model ?? "?"}`,
    "memory GiB": Math.round(totalmem() / 1024 ** 3),
    kernel: release(),
    node: process.version,
    java,
    "load average before": loadavg()[0]!.toFixed(2),
    "load generator": canPin()
      ? `one process on processor ${availableParallelism() - 1}`
      : "one process, not pinned",
  };
}
