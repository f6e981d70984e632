import { readdirSync, readFileSync } from "node:fs";

/** The bytes that the I/O threads of a process have written, as Linux counts them. Metrics show only that they run. */
export function bytesWrittenByIoThreads(pid: number): number {
  const read = (task: string, file: string) => readFileSync(`/proc/${pid}/task/${task}/${file}`, "utf8");
  return readdirSync(`/proc/${pid}/task`)
    .filter((task) => /^io-\d+$/m.test(read(task, "comm")))
    .reduce((sum, task) => sum + Number(/^wchar: (\d+)/m.exec(read(task, "io"))![1]), 0);
}
