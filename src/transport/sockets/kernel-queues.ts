import { Buffer } from "node:buffer";
import { open } from "node:fs/promises";
import { endianness } from "node:os";
import { peerAddressText } from "./peer-address.ts";

/** systemd's `ProcSubset=pid` hides `/proc/net`, but not these. */
const TABLES = { ipv4: "/proc/self/net/tcp", ipv6: "/proc/self/net/tcp6" };
/** A connection in ESTABLISHED, FIN_WAIT1 or CLOSE_WAIT with a send queue: its local port, its peer, and both queues. */
const ROW = /:(\w{4}) (\w+):(\w{4}) 0[148] (?!0{8})(\w{8}):(\w{8})/g;
const PART_BYTES = 2048;
const PARTS_PER_READ = 128;
/** One buffer for each table, because garbage outside the heap causes full collections. */
const buffers: Record<string, Buffer> = {};
const addressBuffer = Buffer.alloc(16);

/** What the kernel holds for a connection. */
export interface KernelQueues {
  /** The output that the peer has not acknowledged. That can be megabytes, which Node.js counts as written. */
  readonly unacknowledgedBytes: number;
  /** The input that this process has not read. It is reported only while output is unacknowledged. */
  readonly unreadBytes: number;
}

const EMPTY: KernelQueues = { unacknowledgedBytes: 0, unreadBytes: 0 };

/** The read of each table that is in progress, which the checks of one turn share. */
const readings: Record<string, Promise<Map<string, KernelQueues>> | undefined> = {};

/**
 * Only Linux reports the queues of a connection; elsewhere they look empty.
 * @param boundHost the addresses of the listener, if there is one. Even an empty table takes milliseconds to read.
 */
export async function kernelQueues(
  localPort: number,
  peerAddress: string,
  peerPort: number,
  boundHost?: string,
): Promise<KernelQueues> {
  const key = keyOf(localPort, peerAddress, peerPort);
  let found = EMPTY;
  for (const reading of tablesOf(boundHost).map((path) => (readings[path] ??= readQueues(path))))
    found = (await reading).get(key) ?? found;
  return found;
}

/** A connection is in the table of its listener's family, whatever the peer's is. */
function tablesOf(boundHost: string | undefined): string[] {
  if (process.platform !== "linux") return [];
  if (boundHost === undefined || boundHost.includes(",")) return Object.values(TABLES);
  return [boundHost.includes(":") ? TABLES.ipv6 : TABLES.ipv4];
}

async function readQueues(path: string): Promise<Map<string, KernelQueues>> {
  const queues = new Map<string, KernelQueues>();
  await Promise.allSettled([readTable(path, queues)]);
  readings[path] = undefined;
  return queues;
}

/**
 * A plain read returns one page, or 27 rows, and takes a turn of the event loop. On a busy server, sessions would expire
 * before the end of the table. A vectored read goes on for as long as it can fill each part.
 */
async function readTable(path: string, queues: Map<string, KernelQueues>): Promise<void> {
  const buffer = (buffers[path] ??= Buffer.allocUnsafeSlow(PARTS_PER_READ * PART_BYTES));
  const parts = Array.from({ length: PARTS_PER_READ }, (_, at) =>
    buffer.subarray(at * PART_BYTES, (at + 1) * PART_BYTES),
  );
  await using file = await open(path);
  for (let lastRow = ""; ;) {
    const { bytesRead } = await file.readv(parts);
    if (bytesRead === 0) return;
    // A string of the whole table would outlive the young generation, and cause full collections.
    for (let at = 0; at < bytesRead; at += PART_BYTES) {
      const rows = lastRow + buffer.toString("latin1", at, Math.min(at + PART_BYTES, bytesRead));
      parseQueues(rows, queues);
      lastRow = rows.slice(rows.lastIndexOf("\n") + 1);
    }
  }
}

/** Adds the rows that are complete up to their queues. */
export function parseQueues(
  table: string,
  queues: Map<string, KernelQueues> = new Map(),
): Map<string, KernelQueues> {
  const number = (hex: string | undefined): number => Number.parseInt(hex!, 16);
  for (const [, localPort, address, peerPort, output, input] of table.matchAll(ROW))
    queues.set(keyOf(number(localPort), addressOf(address!), number(peerPort)), {
      unacknowledgedBytes: number(output),
      unreadBytes: number(input),
    });
  return queues;
}

function keyOf(localPort: number, peerAddress: string, peerPort: number): string {
  return `${localPort} ${peerAddressText(peerAddress).split("%")[0]} ${peerPort}`;
}

/** The kernel prints an address as 32-bit words in the byte order of the machine. */
function addressOf(words: string): string {
  const bytes = addressBuffer.subarray(0, addressBuffer.write(words, "hex"));
  if (endianness() === "LE") bytes.swap32();
  const hex = bytes.toString("hex");
  return /^(0{20}ffff)?\w{8}$/.test(hex) ? bytes.subarray(-4).join(".") : hex.match(/.{4}/g)!.join(":");
}
