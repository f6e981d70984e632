import { existsSync, statSync } from "node:fs";
import { writeRecord } from "../../storage/log/log-format.ts";
import { chopLog, parseChopZxid } from "./log-chop.ts";
import { writeLogCopy } from "./log-copy.ts";
import { decodeRecord, RawLog, type RawRecord } from "./raw-log.ts";
import { parseToolkitCall, type Terminal, type Toolkit, type ToolkitCall, ToolkitError } from "./toolkit.ts";
import { txnText } from "./txn-text.ts";

const USAGE = `usage: TxnLogToolkit [-dhrvc] <txn_log_file_name> (-z <zxid>)
 -c,--chop         Copy the transactions up to the one given with --zxid to FILE.choppedZXID.
 -d,--dump         Print every transaction. This is the default.
 -h,--help         Print this text.
 -r,--recover      Copy the log to FILE.fixed, and offer to replace each wrong checksum.
 -v,--verbose      With --recover: also print the intact transactions.
 -y,--yes          With --recover: replace all wrong checksums without asking.
 -z,--zxid <arg>   With --chop: the last transaction to keep.
`;

type Options = ToolkitCall["options"];

/** `zkTxnLogToolkit.sh`: prints a txn log, or writes a repaired or shortened copy of it (command-line 1.4). */
export const txnLogToolkit: Toolkit = async (args, terminal) => {
  const call = parseToolkitCall(args, ["chop", "dump", "help", "recover", "verbose", "yes"], ["zxid"]);
  if (typeof call === "string") {
    terminal.err(`${call}\n\n`);
    terminal.out(USAGE);
    return 1;
  }
  const [file] = call.files;
  if (file === undefined || call.options.has("help")) {
    terminal.out(USAGE);
    return call.options.has("help") ? 0 : 1;
  }
  if (!existsSync(file) || !statSync(file).isFile())
    throw new ToolkitError(`File doesn't exist or not readable: ${file}`);
  const log = new RawLog(file);
  try {
    return await runMode(log, call.options, terminal);
  } finally {
    log.close();
  }
};

async function runMode(log: RawLog, options: Options, terminal: Terminal): Promise<number> {
  if (options.has("chop") && options.has("zxid")) {
    const last = parseChopZxid(options.get("zxid")!);
    printHeader(log, terminal);
    return chopLog(log, last, terminal);
  }
  if (options.has("recover")) return recover(log, options, terminal);
  await visitRecords(log, terminal, (record) => {
    const text = recordText(log, record);
    terminal.out(record.isChecksumRight ? text : `CRC ERROR - ${text}${text}`);
  });
  return 0;
}

function printHeader(log: RawLog, { out }: Terminal): void {
  const header = log.header();
  out(
    `ZooKeeper Transactional Log File with dbid ${header.readBigInt64BE(8)} txnlog format version ${header.readInt32BE(4)}\n`,
  );
}

function recordText(log: RawLog, record: RawRecord): string {
  return txnText(decodeRecord(log, record), record.payload);
}

/** Prints the first and the last line of a dump around the visits. */
async function visitRecords(
  log: RawLog,
  terminal: Terminal,
  visit: (record: RawRecord) => Promise<void> | void,
): Promise<void> {
  printHeader(log, terminal);
  let count = 0;
  for (const record of log.records()) {
    await visit(record);
    if (!record.hasEndByte) throw new ToolkitError("Last transaction was partial.");
    count++;
  }
  const rest = log.unreadTail();
  if (rest?.isLengthPlausible === false) throw new ToolkitError(rest.message);
  terminal.out(`EOF reached after ${count} txns.\n`);
  if (rest !== undefined) terminal.err(`${rest.message}\n`);
}

async function recover(log: RawLog, options: Options, terminal: Terminal): Promise<number> {
  const target = `${log.path}.fixed`;
  if (existsSync(target)) throw new ToolkitError(`Recovery file ${target} already exists or not writable`);
  let fixed = 0;
  await writeLogCopy(log, target, (append) =>
    visitRecords(log, terminal, async (record) => {
      if (!record.isChecksumRight) {
        terminal.out(`CRC ${options.has("yes") ? "FIXED" : "ERROR"} - ${recordText(log, record)}`);
        if (options.has("yes") || (await wantsFix(terminal))) {
          writeRecord(record.bytes, 0, record.payload);
          fixed++;
        }
      }
      if (options.has("verbose")) terminal.out(recordText(log, record));
      append(record.bytes);
    }),
  );
  terminal.out(`Recovery file ${target} has been written with ${fixed} fixed CRC error(s)\n`);
  return 0;
}

async function wantsFix(terminal: Terminal): Promise<boolean> {
  for (;;) {
    terminal.out("Would you like to fix it (Yes/No/Abort) ? ");
    const answer = await terminal.readLine();
    if (answer === undefined)
      throw new ToolkitError("The input ended without an answer. Use --yes to fix without prompts.");
    if (/^\s*a/i.test(answer)) throw new ToolkitError("Recovery aborted.", 0);
    if (/^\s*[yn]/i.test(answer)) return /^\s*y/i.test(answer);
  }
}
