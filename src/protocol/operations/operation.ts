import type { JuteReader } from "../jute-reader.ts";
import type { JuteWriter } from "../jute-writer.ts";
import type { Codec } from "../record.ts";
import type { Zxid } from "../zxid.ts";
import type { CallArguments } from "./call-arguments.ts";

/**
 * Describes an operation for the client, the server and monitoring. A field is `null` if it does not apply. The
 * server's logic for the operation is in `core/operations`.
 */
export interface Operation {
  /** The operation's number on the wire, as in ZooKeeper's ZooDefs.OpCode (client-protocol 3.1). */
  readonly opcode: number;
  /** `read` is served from the tree, `write` becomes a txn, `connection` changes what the connection may do. */
  readonly kind: "read" | "write" | "connection";
  /** The metric that counts it. Several operations can share one. */
  readonly counter: OperationCounter | null;
  /** What the four-letter word `cons` calls it, as the last operation of a connection (operations 1.4). */
  readonly cons: string | null;
  /** What the audit log calls it (operations 4.1). */
  readonly audit: string | null;
  /** The codec of the request body. */
  readonly request: Codec<unknown> | null;
  /** The codec of the body of a successful reply. */
  readonly reply: Codec<unknown> | null;
  /** The codec of its txn in the log and in proposals. A write without one is logged as other operations' txns. */
  readonly txn?: Codec<object>;
  /**
   * A specialized encoder for the client's request. If it is missing, `request` encodes the call's `extra` field, which
   * works but is half as fast.
   */
  readonly write?: (writer: JuteWriter, requested: CallArguments) => void;
  /**
   * Decodes the reply into the value that the client's call resolves with. It must copy any bytes, because the frame is
   * valid only during this call. If it is missing, the call resolves with undefined.
   */
  readonly read?: (reader: JuteReader, zxid: Zxid, chroot: string) => unknown;
}

export interface OperationCounter {
  /** The metric's name. `mntr` prints it with the prefix `zk_`. */
  readonly name: `op_count_${string}`;
  readonly help: string;
}

/** Header types that are not operations: a watch notification, and the marker for a failed operation. */
export const NoOperation = { notification: 0, error: -1 } as const;
