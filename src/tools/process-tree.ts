import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

/** A process that has not exited. */
export interface RunningProcess {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Where the system does not tell the session, this is the process group. */
  readonly session: number;
}

/** Whether /proc lists our processes. One that was mounted for another pid namespace has other numbers. */
export function hasProcFiles(): boolean {
  return procLink("self") === String(process.pid);
}

/** Lists the processes of this machine, or returns undefined if the system does not tell. */
export function listProcesses(): RunningProcess[] | undefined {
  if (hasProcFiles())
    return readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .flatMap(readProcess);
  if (process.platform === "linux" || process.platform === "win32") return undefined;
  const columns = ["pid", "ppid", "pgid", "stat"].flatMap((name) => ["-o", `${name}=`]);
  const { status, stdout } = spawnSync("/bin/ps", ["-A", ...columns], { encoding: "utf8" });
  if (status !== 0) return undefined;
  return [...stdout.matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z ]/gm)].map(([, pid, parent, group]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    session: Number(group),
  }));
}

function readProcess(pid: string): RunningProcess[] {
  const stat = procText(`${pid}/stat`);
  // The program's name is in parentheses, and may contain any character.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state, parent, group, session] = fields;
  const threadCount = Number(fields[17]);
  // A container may never reap its zombies. A process whose main thread has exited looks like one, but still works.
  if (stat === "" || (state === "Z" && threadCount <= 1)) return [];
  return [{ pid: Number(pid), parent: Number(parent), group: Number(group), session: Number(session) }];
}

/** The processes of `all` for which `isRoot` holds, and their descendants. */
export function withDescendants(
  all: readonly RunningProcess[],
  isRoot: (each: RunningProcess) => boolean,
): RunningProcess[] {
  const found = new Set(all.filter(isRoot));
  for (const { pid } of found) for (const each of all) if (each.parent === pid) found.add(each);
  return [...found];
}

/** Whether a process is known to write to our standard output or standard error. Only Linux tells. */
export function sharesOutput(pid: number): boolean {
  const outputsOf = (owner: number): string[] => [1, 2].flatMap((fd) => procLink(`${owner}/fd/${fd}`) ?? []);
  // A service that discards its output has redirected it, even if ours is discarded too.
  const ours = outputsOf(process.pid).filter((target) => target !== "/dev/null");
  return outputsOf(pid).some((target) => ours.includes(target));
}

/** What a process does with SIGHUP, which is the lowest bit of each mask. Only Linux tells. */
export function hangupDisposition(pid: number): "ignored" | "caught" | "default" {
  const status = procText(`${pid}/status`);
  if (/^SigIgn:.*[13579bdf]$/m.test(status)) return "ignored";
  return /^SigCgt:.*[13579bdf]$/m.test(status) ? "caught" : "default";
}

/**
 * Whether a process is known to be neither a shell's background job, which ignores SIGINT, nor a server, which catches
 * SIGTERM. Those are bits 1 and 14 of the masks. Only Linux tells.
 */
export function isForegroundStep(pid: number): boolean {
  const status = procText(`${pid}/status`);
  return /^SigIgn:.*[014589cd]$/m.test(status) && /^SigCgt:.*[0-389ab]...$/m.test(status);
}

/** Signals a process, or a group if `target` is negative. Returns false if it has ended or belongs to another user. */
export function sendSignal(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch {
    return false;
  }
}

function procText(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, "latin1");
  } catch {
    return "";
  }
}

function procLink(path: string): string | undefined {
  try {
    return readlinkSync(`/proc/${path}`);
  } catch {
    return undefined;
  }
}
