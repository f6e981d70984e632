import { HistoryUnavailableError } from "../history/history-errors.ts";
import type { HistoryReader } from "../history/history-reader.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { BackupRejectedError } from "./backup-rejected-error.ts";
import type { Checkpoint } from "./checkpoint.ts";
import type { Chunks } from "./format/byte-stream.ts";
import type { Txns } from "./format/txn-stream.ts";

/** What is backed up: this server, another server, or a data directory. */
export interface Source {
  /** Names it in a message. */
  readonly name: string;
  /** Describes the current data. */
  checkpoint(): Promise<Checkpoint>;
  /** Streams the current data at exactly one zxid. `close` frees a stream that is not read to its end. */
  snapshot(): Promise<{
    readonly checkpoint: Checkpoint;
    readonly chunks: Chunks;
    readonly close?: () => void;
    /** The memory that the source holds until the stream continues. It grows with the writes of clients. */
    readonly queuedBytes?: () => number;
  }>;
  /** Yields all txns of a range. @throws BackupRejectedError of the kind `log-gone` if the log does not have them all */
  txns(after: Zxid, through: Zxid): Txns;
}

/** Implements {@link Source.txns} on a local log. */
export async function* loggedTxns(history: HistoryReader, after: Zxid, through: Zxid): Txns {
  if (after === through) return;
  try {
    for await (const records of history.txns(after, through)) for (const { bytes } of records) yield bytes;
  } catch (error) {
    throw error instanceof HistoryUnavailableError
      ? new BackupRejectedError("log-gone", error.message)
      : error;
  }
}
