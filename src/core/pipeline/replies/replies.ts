import { type JuteWriter, setLong } from "../../../protocol/jute-writer.ts";
import { Xid } from "../../../protocol/opcode.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { KEEPER_STATE_SYNC_CONNECTED, type WatchEventCode } from "../../watch/watch-types.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Connection } from "../connections/connection.ts";
import { forbidMove } from "../move/forbid-move.ts";
import type { Outbox } from "./outbox.ts";

/** The size of the length prefix plus the reply header (xid, zxid, err). */
const HEADER_BYTES = 20;
export const LENGTH_BYTES = 4;
const XID_AT = 4;
const ZXID_AT = 8;
const ERR_AT = 16;

/**
 * Writes replies directly into a connection's output buffer: call `begin`, write the body, then call `end`. `end` fills
 * in the length and the error code, so the body never has to be copied.
 */
export class Replies {
  /** The error code of the latest reply that had one. Whoever reads it resets it. */
  lastError = 0;
  readonly #outbox: Outbox;
  readonly #stats: ServerStats;
  #start = 0;

  constructor(outbox: Outbox, stats: ServerStats) {
    this.#outbox = outbox;
    this.#stats = stats;
  }

  /** Starts a reply; its body goes into the returned writer. */
  begin(connection: Connection, xid: number, zxid: Zxid): JuteWriter {
    const writer = this.#outbox.writer(connection);
    const start = writer.length;
    const view = writer.extend(HEADER_BYTES);
    view.setInt32(start, 0);
    view.setInt32(start + XID_AT, xid);
    setLong(view, start + ZXID_AT, zxid);
    view.setInt32(start + ERR_AT, 0);
    if (zxid > connection.repliedZxid) connection.repliedZxid = zxid;
    this.#start = start;
    return writer;
  }

  /** Discards the reply in progress, so that watch events can be written before it. */
  withdraw(connection: Connection): void {
    this.#outbox.writer(connection).reset(this.#start);
  }

  /** Discards the body of the reply in progress and keeps its header. */
  withdrawBody(connection: Connection): void {
    this.#outbox.writer(connection).reset(this.#start + HEADER_BYTES);
  }

  end(connection: Connection, err: number): void {
    const writer = this.#outbox.writer(connection);
    const bytes = writer.length - this.#start;
    writer.setInt(this.#start, bytes - LENGTH_BYTES);
    if (err !== 0) {
      writer.setInt(this.#start + ERR_AT, err);
      this.lastError = err;
    }
    this.#countPacket(connection);
    this.#stats.counters.response_bytes += bytes - LENGTH_BYTES;
    this.#stats.countResponse(bytes - LENGTH_BYTES);
  }

  /** Writes a complete reply that has no body. */
  headerOnly(connection: Connection, xid: number, zxid: Zxid, err: number): void {
    this.begin(connection, xid, zxid);
    this.end(connection, err);
  }

  /** Starts a frame that has no ReplyHeader. Only the ConnectResponse is sent this way. */
  beginFrame(connection: Connection): JuteWriter {
    const writer = this.#outbox.writer(connection);
    this.#start = writer.length;
    writer.writeInt(0);
    return writer;
  }

  endFrame(connection: Connection): void {
    const writer = this.#outbox.writer(connection);
    writer.setInt(this.#start, writer.length - this.#start - LENGTH_BYTES);
    this.#countPacket(connection);
  }

  /** Sends a frame encoded by {@link writeNotification}. The same frame can be sent to many connections. */
  notify(connection: Connection, frame: Uint8Array): void {
    this.#outbox.notify(connection, frame);
    connection.activity.eventBytes += frame.length;
    this.#countPacket(connection);
    this.#stats.counters.watch_bytes += frame.length - LENGTH_BYTES;
    this.#stats.countResponse(frame.length - LENGTH_BYTES);
  }

  /** Keeps the session from moving unnoticed, because the connection has state that another server would lack. */
  forbidMove(connection: Connection): void {
    forbidMove(this.#outbox, connection);
  }

  #countPacket(connection: Connection): void {
    connection.stats.packetsSent++;
    this.#stats.packetsSent++;
  }
}

/** Appends a whole notification frame (client-protocol 5.4). */
export function writeNotification(writer: JuteWriter, type: WatchEventCode, path: string, zxid: Zxid): void {
  const start = writer.length;
  writer.writeInt(0);
  writer.writeInt(Xid.notification);
  writer.writeZxid(zxid);
  writer.writeInt(0);
  writer.writeInt(type);
  writer.writeInt(KEEPER_STATE_SYNC_CONNECTED);
  writer.writeString(path);
  writer.setInt(start, writer.length - start - LENGTH_BYTES);
}

/** The zxid in replies that concern only the connection and do not depend on the state of the tree. */
export const NO_ZXID = ZXID_ZERO;
