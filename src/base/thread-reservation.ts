/** V8 aborts the process if it cannot reserve a thread's code range, which counts in full towards each of these limits. */
export function obstacleToReserving(read: (path: string) => string | undefined): string | undefined {
  const limits = read("/proc/self/limits") ?? "";
  if (/^Max address space +\d/m.test(limits)) return "its address space is limited (ulimit -v)";
  if (/^Max data size +\d/m.test(limits)) return "its data size is limited (ulimit -d)";
  const isStrict = read("/proc/sys/vm/overcommit_memory")?.trim() === "2";
  return isStrict ? "the system does not overcommit memory (vm.overcommit_memory=2)" : undefined;
}
