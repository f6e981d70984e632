import { arch, homedir, hostname, release, tmpdir, type as typeOfSystem, userInfo } from "node:os";
import { getHeapStatistics } from "node:v8";

const MEGABYTE = 1024 * 1024;
/** What Apache prints for a property that does not exist. */
const NOT_AVAILABLE = "<NA>";
/** Read once, as Java does, because the directory may be deleted while the server runs. */
const START_DIRECTORY = orNotAvailable(() => process.cwd());

/**
 * Returns the list for `envi`, with Apache's keys in Apache's order. The keys about Java hold the equivalent for
 * Node.js, or `<NA>`. As in Apache, the memory keys describe the heap. They have the names of 3.8; later versions call
 * them `jvm.memory.*` (ZOOKEEPER-4792).
 */
export function nodeEnvironment(version: string): readonly (readonly [key: string, value: string])[] {
  const heap = getHeapStatistics();
  return [
    ["zookeeper.version", version],
    ["host.name", hostname() || NOT_AVAILABLE],
    ["java.version", process.version],
    ["java.vendor", "Node.js"],
    ["java.home", process.execPath],
    ["java.class.path", NOT_AVAILABLE],
    ["java.library.path", NOT_AVAILABLE],
    ["java.io.tmpdir", tmpdir()],
    ["java.compiler", NOT_AVAILABLE],
    ["os.name", typeOfSystem()],
    ["os.arch", arch()],
    ["os.version", release()],
    ["user.name", orNotAvailable(() => userInfo().username)],
    ["user.home", orNotAvailable(homedir)],
    ["user.dir", START_DIRECTORY],
    ["os.memory.free", megabytes(heap.total_heap_size - heap.used_heap_size)],
    ["os.memory.max", megabytes(heap.heap_size_limit)],
    ["os.memory.total", megabytes(heap.total_heap_size)],
  ];
}

function megabytes(bytes: number): string {
  return `${Math.floor(bytes / MEGABYTE)}MB`;
}

/** In containers, the user id often has no account, and thus neither a name nor a home. */
function orNotAvailable(read: () => string): string {
  try {
    return read();
  } catch {
    return NOT_AVAILABLE;
  }
}
