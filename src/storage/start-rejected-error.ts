import type { Zxid } from "../protocol/zxid.ts";

/**
 * Thrown when the server must not start with the data it found. Nothing on disk has been changed. The message tells the
 * operator what is wrong, where, and what to do. The fields are for tests and tools.
 */
export class StartRejectedError extends Error {
  override readonly name = "StartRejectedError";
  /** A stable identifier of the problem for tests and docs, such as "log-corrupt", "log-gap" or "directory-in-use". */
  readonly reason: string;
  readonly file: string | undefined;
  readonly offset: number | undefined;
  /** The last txn before a gap in the log. */
  readonly lastZxid: Zxid | undefined;
  constructor(
    reason: string,
    message: string,
    where: { file?: string; offset?: number; lastZxid?: Zxid; cause?: unknown } = {},
  ) {
    super(message, "cause" in where ? { cause: where.cause } : undefined);
    this.reason = reason;
    this.file = where.file;
    this.offset = where.offset;
    this.lastZxid = where.lastZxid;
  }
}
