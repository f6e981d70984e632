import type { MoveIntent, Resume } from "../../../protocol/move-wire.ts";
import type { WatchSet } from "../../../protocol/watch-set.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import type { TxnResult } from "../../tree/tree-types.ts";

/** What the client of a session that is moving here has sent so far. */
export interface Arrival {
  readonly watches: WatchSet;
  readonly requests: Uint8Array[];
  /** Its last frame. */
  resume: Resume | undefined;
  bytes: number;
}

/** The part of a connection that concerns moves. It passes from role to role with the connection. */
export class MoveState {
  readonly intent: MoveIntent;
  /** The request of the handshake, until it is applied. No write of an earlier connection can commit after it. */
  fence: { readonly result: TxnResult | null } | undefined;
  arrival: Arrival | undefined;
  /** Whether the client has been told its position, and has not been told to stay. */
  isMovable = false;
  isForbidden = false;
  toldZxid: Zxid = ZXID_ZERO;
  /** When a reply next comes with a new lease. */
  leaseDueMs = 0;

  constructor(intent: MoveIntent) {
    this.intent = intent;
  }
}
