import { fourLetterWord } from "../../test/support/servers/apache.ts";
import { RingFile } from "./ring-file.ts";

const MEASURE_MS = 200;
/** A log record is about this much longer than its request, because of its checksum, txn header and digest. */
const RECORD_EXTRA_BYTES = 45;

async function batchTotals(port: number): Promise<{ txns: number; batches: number }> {
  const answer = await fourLetterWord(port, "mntr", 10_000);
  const read = (kind: string): number => {
    const name = `zk_${kind}_sync_processor_batch_size`;
    const match = new RegExp(`^${name}\\t(\\S+)`, "m").exec(answer);
    if (match === null) throw new Error(`the answer to mntr has no ${name}`);
    return Number(match[1]);
  };
  return { txns: read("sum"), batches: read("cnt") };
}

/** Returns a function that reports the server's average number of txns per log write since this call. */
export async function batchCounter(port: number): Promise<() => Promise<number>> {
  const before = await batchTotals(port);
  return async () => {
    const now = await batchTotals(port);
    return (now.txns - before.txns) / (now.batches - before.batches);
  };
}

/** Returns how many txns per second the disk makes durable with back-to-back batches and no other load. */
export function diskRate(directory: string, batchTxns: number, requestBytes: number): number {
  using file = new RingFile(directory);
  const batch = Buffer.alloc(Math.round(batchTxns * (requestBytes + RECORD_EXTRA_BYTES)), "x");
  const startedAt = performance.now();
  let batches = 0;
  for (; performance.now() - startedAt < MEASURE_MS; batches++) file.writeBlocking(batch);
  return (batches * batchTxns * 1000) / (performance.now() - startedAt);
}
