import { Buffer } from "node:buffer";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { BackupRejectedError, damaged, isRejection } from "../backup-rejected-error.ts";
import { FIELD_BYTES_MAX } from "../snapshot-stream.ts";
import { ByteStream, type Chunks, copyInChunks, int32 } from "./byte-stream.ts";

/** Txns in log order, encoded as in the log. The bytes of one are valid until the next is requested. */
export type Txns = AsyncIterable<Uint8Array>;

const BATCH_BYTES = 64 * 1024;
const MESSAGE_BYTES_MAX = 4096;
/** These values appear in place of a length. */
const END = 0;
const LOG_GONE = -1;

/** Yields each txn prefixed with its length, and then an end mark. */
export async function* encodeTxns(txns: Txns): Chunks {
  const out = new JuteWriter();
  for await (const txn of txns) {
    out.writeBuffer(txn);
    if (out.length < BATCH_BYTES) continue;
    yield* copyInChunks(out.bytes());
    out.reset();
  }
  out.writeInt(END);
  yield out.bytes();
}

/** Encodes txns for HTTP. A gap in the log can show after the status has been sent, so the stream reports it. */
export async function* encodeTxnsOrGap(txns: Txns): Chunks {
  try {
    yield* encodeTxns(txns);
  } catch (error) {
    if (!isRejection(error, "log-gone")) throw error;
    yield Buffer.concat([int32(LOG_GONE), Buffer.from(error.message)]);
  }
}

/** Reverses both encoders. @throws BackupRejectedError */
export async function* decodeTxns(chunks: Chunks, where: string): Txns {
  const stream = new ByteStream(chunks);
  try {
    for (;;) {
      const prefix = await stream.take(4);
      if (prefix.length < 4) throw damaged("cut", where, "its txns have no end mark");
      const length = prefix.readInt32BE();
      if (length === END) break;
      if (length === LOG_GONE)
        throw new BackupRejectedError("log-gone", String(await stream.take(MESSAGE_BYTES_MAX)));
      if (length < 0 || length > FIELD_BYTES_MAX) throw damaged("broken", where, `a txn has ${length} bytes`);
      const txn = await stream.take(length);
      if (txn.length < length) throw damaged("cut", where, "it ends within a txn");
      yield txn;
    }
    if ((await stream.take(1)).length > 0) throw damaged("broken", where, "bytes follow its last txn");
  } finally {
    await stream.close();
  }
}
