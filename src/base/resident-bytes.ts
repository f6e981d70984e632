/**
 * The resident memory of this process, or undefined if the system does not report it. Linux reports it through a file,
 * so `process.memoryUsage()` throws while no file descriptor is free, and where `/proc` is not mounted.
 */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch {
    return undefined;
  }
}
