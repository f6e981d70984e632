import { lstatSync, mkdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { userInfo } from "node:os";

/** The reader maps whole pages, of any size. */
const FILE_BYTES = 65_536;
const PROLOGUE_BYTES = 32;
const ENTRY_HEADER_BYTES = 20;

/**
 * Makes `jps` list this process, because tutorials and cluster scripts find the server that way. It reads HotSpot's
 * PerfData files, which on Linux are always in /tmp. As in the JVM, a failure only leaves the process unlisted.
 */
export function listInJps(command: string): void {
  if (process.platform !== "linux") return;
  ignoringErrors(() => {
    const user = userInfo();
    const directory = `/tmp/hsperfdata_${user.username}`;
    mkdirSync(directory, { recursive: true, mode: 0o755 });
    const stats = lstatSync(directory);
    // Any user could have created this name.
    if (!stats.isDirectory() || stats.uid !== user.uid || (stats.mode & 0o022) !== 0) return;
    const file = `${directory}/${process.pid}`;
    const counters = {
      "sun.rt.javaCommand": command,
      "java.rt.vmArgs": "",
      "java.rt.vmFlags": "",
      // Tells jcmd and monitoring agents that they cannot attach.
      "sun.rt.jvmCapabilities": "00",
    };
    rmSync(file, { force: true });
    process.once("exit", () => ignoringErrors(() => rmSync(file)));
    writeFileSync(file, perfData(counters), { mode: 0o600, flag: "wx" });
    truncateSync(file, FILE_BYTES);
  });
}

function ignoringErrors(action: () => void): void {
  try {
    action();
  } catch {
    // For example, /tmp is read-only, or the user has no name.
  }
}

function perfData(counters: Readonly<Record<string, string>>): Buffer {
  const entries = Object.entries(counters).map(([name, value]) => stringEntry(name, value));
  const bytes = Buffer.concat([Buffer.alloc(PROLOGUE_BYTES), ...entries]);
  // The magic number, big-endian, version 2.0, accessible.
  bytes.set([0xca, 0xfe, 0xc0, 0xc0, 0, 2, 0, 1]);
  bytes.writeInt32BE(bytes.length, 8);
  bytes.writeInt32BE(PROLOGUE_BYTES, 24);
  bytes.writeInt32BE(entries.length, 28);
  return bytes;
}

function stringEntry(name: string, value: string): Buffer {
  const valueOffset = ENTRY_HEADER_BYTES + name.length + 1;
  const valueBytes = Buffer.byteLength(value) + 1;
  const entry = Buffer.alloc(Math.ceil((valueOffset + valueBytes) / 8) * 8);
  entry.writeInt32BE(entry.length, 0);
  entry.writeInt32BE(ENTRY_HEADER_BYTES, 4);
  entry.writeInt32BE(valueBytes, 8);
  // The type byte, no flags, the unit string, constant.
  entry.set([0x42, 0, 5, 1], 12);
  entry.writeInt32BE(valueOffset, 16);
  entry.write(`${name}\0${value}`, ENTRY_HEADER_BYTES);
  return entry;
}
