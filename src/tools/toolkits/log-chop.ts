import { basename } from "node:path";
import { counterOf, epochOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { adlerOf } from "../../storage/checksum.ts";
import { writeLogCopy } from "./log-copy.ts";
import { decodeRecord, type RawLog } from "./raw-log.ts";
import { type Terminal, ToolkitError } from "./toolkit.ts";

/** Parses a zxid like Java's `Long.decode`: hexadecimal after `0x` or `#`, octal after `0`, and otherwise decimal. */
export function parseChopZxid(text: string): Zxid {
  const zxid = Number(text.replace(/^#/, "0x").replace(/^0(?=\d)/, "0o"));
  if (/^((0x|#)[\da-f]+|\d+)$/i.test(text) && Number.isSafeInteger(zxid)) return zxid as Zxid;
  throw new ToolkitError(
    `--zxid: "${text}" is not a zxid. Write it as the dump shows it, such as 0x100000002`,
  );
}

/** Copies the records up to and including `last` to a new file. Resolves with the exit code. */
export async function chopLog(log: RawLog, last: Zxid, terminal: Terminal): Promise<number> {
  try {
    await writeLogCopy(log, `${log.path}.chopped${last}`, (append) => {
      if (!copyThrough(log, last, append, terminal))
        throw new ToolkitError(`Failed to chop ${basename(log.path)}`);
    });
    return 0;
  } catch (error) {
    if (!(error instanceof ToolkitError)) throw error;
    terminal.out(`Got exception: ${error.message}\n`);
    return 2;
  }
}

/** Returns whether the log holds both `last` and a later txn. */
function copyThrough(
  log: RawLog,
  last: Zxid,
  append: (record: Uint8Array) => void,
  { out }: Terminal,
): boolean {
  let count = 0;
  let previous: Zxid | undefined;
  for (const record of log.records()) {
    if (!record.isChecksumRight)
      throw new ToolkitError(
        `CRC doesn't match ${record.bytes.readBigInt64BE(0)} vs ${adlerOf(record.payload)}`,
      );
    if (!record.hasEndByte) {
      out("Last transaction was partial.\n");
      throw new ToolkitError("Last transaction was partial.");
    }
    const { zxid } = decodeRecord(log, record).header;
    if (previous !== undefined) out(gapText(previous, zxid));
    if (zxid > last) {
      const hex = zxidToHex(last);
      out(
        previous === last
          ? `Chopping at ${hex} new log has ${count} records\n`
          : `This log does not contain zxid ${hex}\n`,
      );
      return previous === last;
    }
    append(record.bytes);
    previous = zxid;
    count++;
  }
  out(`EOF reached after ${count} txns.\n`);
  return false;
}

function gapText(previous: Zxid, next: Zxid): string {
  const isSameEpoch = epochOf(previous) === epochOf(next);
  if (next === previous + 1 || (!isSameEpoch && counterOf(next) === 1)) return "";
  return `There is ${isSameEpoch ? "intra" : "inter"}-epoch gap between ${zxidToHex(previous)} and ${zxidToHex(next)}\n`;
}
