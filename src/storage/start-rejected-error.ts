import type { Zxid } from "../protocol/zxid.ts";

/**
 * Thrown when the server must not start with the data it found. Nothing on disk has been changed. The message tells the
 * operator what is wrong, where, and what to do. The fields are for tests and tools.
 */
export class StartRejectedError extends Error {
  override readonly name = "StartRejectedError";
  /** A stable identifier of the problem for tests and docs, such as "log-corrupt", "log-gap" or "directory-in-use". */
  readonly reason: string;
  /** The part of the message that says what is wrong, without what to do. */
  readonly finding: string;
  readonly file: string | undefined;
  readonly offset: number | undefined;
  /** The last txn before a gap in the log. */
  readonly lastZxid: Zxid | undefined;
  constructor(
    reason: string,
    finding: string,
    where: {
      file?: string | undefined;
      offset?: number | undefined;
      lastZxid?: Zxid | undefined;
      cause?: unknown;
      fixes?: string;
    } = {},
  ) {
    const message = where.fixes === undefined ? finding : `${finding} ${where.fixes}`;
    super(message, "cause" in where ? { cause: where.cause } : undefined);
    this.reason = reason;
    this.finding = finding;
    this.file = where.file;
    this.offset = where.offset;
    this.lastZxid = where.lastZxid;
  }
}
