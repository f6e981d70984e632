// Limits on the processors of a running server. Each lasts until it is disposed of, so set-up runs at full speed.
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Short, so that a throttled thread resembles a slow processor rather than a stalled one. */
const PERIOD_US = 20_000;

/** Gives a process the first processor, and keeps the other processes and this one off it. */
export function onOwnCore(pid: number, others: readonly number[]): Disposable {
  const allowed = /^Cpus_allowed:\s*(\S+)/m.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
  const all = BigInt(`0x${allowed.replaceAll(",", "")}`);
  const first = all & -all;
  if (first === all) throw new Error("a core for one member needs at least two processors");
  const pin = (own: bigint, rest: bigint): void => {
    for (const each of [pid, process.pid, ...others])
      execFileSync("taskset", ["-ap", (each === pid ? own : rest).toString(16), String(each)]);
  };
  pin(first, all - first);
  return { [Symbol.dispose]: () => pin(all, all) };
}

/** Limits each thread of a process to this share of a processor, in a child of this process's cgroup. Needs root. */
export function withThreadQuota(pid: number, share: number): Disposable {
  const own = /^\d+:cpu(?:,cpuacct)?:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
  if (own === undefined) throw new Error("a quota for each thread needs the cpu controller of cgroup v1");
  const parent = join("/sys/fs/cgroup/cpu", own);
  const groups: string[] = [];
  const release = (): void => {
    process.off("exit", release);
    for (const group of groups.splice(0)) {
      for (const thread of readFileSync(join(group, "tasks"), "utf8").match(/\d+/g) ?? [])
        move(thread, parent);
      rmdirSync(group);
    }
  };
  process.prependListener("exit", release);
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const group = join(parent, `menagerie-thread-${thread}`);
    mkdirSync(group);
    groups.push(group);
    writeFileSync(join(group, "cpu.cfs_period_us"), String(PERIOD_US));
    writeFileSync(join(group, "cpu.cfs_quota_us"), String(Math.round(PERIOD_US * share)));
    move(thread, group);
  }
  return { [Symbol.dispose]: release };
}

function move(thread: string, group: string): void {
  try {
    writeFileSync(join(group, "tasks"), thread);
  } catch (error) {
    // The thread has exited since it was listed.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
