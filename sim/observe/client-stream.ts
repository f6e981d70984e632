import { FrameReader } from "../../src/protocol/frame.ts";
import { decodeConnectResponse } from "../../src/protocol/handshake.ts";
import { MOVE_XID } from "../../src/protocol/move-wire.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { zxidFromHalves } from "../../src/protocol/zxid.ts";

/** Xids up to this value mark watch events, pings and other special replies, whose zxids are ignored. */
const XID_MAX_SPECIAL = -1;

/** Decodes what a client receives on one connection, to report its session and the zxid of each reply. */
export class ClientStream {
  readonly #answered: (session: string, zxid: Zxid, xid: number) => void;
  readonly #frames = new FrameReader(0x7fffffff);
  #session: string | undefined;

  constructor(answered: (session: string, zxid: Zxid, xid: number) => void) {
    this.#answered = answered;
  }

  push(bytes: Uint8Array): void {
    this.#frames.push(Buffer.from(bytes));
    for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next()) {
      if (frame.readInt32BE(0) === MOVE_XID) continue;
      if (this.#session === undefined) this.#session = decodeConnectResponse(frame).record.sessionId.key;
      else if (frame.readInt32BE(0) > XID_MAX_SPECIAL) {
        this.#answered(
          this.#session,
          zxidFromHalves(frame.readInt32BE(4), frame.readInt32BE(8)),
          frame.readInt32BE(0),
        );
      }
    }
  }
}
