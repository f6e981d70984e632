import { fixedBudget } from "../../../src/core/memory/memory-budget.ts";
import type { MachineOptions } from "../../../src/core/pipeline/machine-options.ts";
import { Database } from "../../../src/core/tree/database.ts";
import { decodeConnectResponse } from "../../../src/protocol/handshake.ts";
import {
  encodeMoveHandshake,
  intAt,
  MOVE_OPCODE,
  MOVE_XID,
  MoveIntent,
  MoveNotice,
  MoveRequest,
  Resume,
} from "../../../src/protocol/move-wire.ts";
import { int, ustring } from "../../../src/protocol/record.ts";
import { ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";
import { CoreHarness, encode, type HarnessClient } from "../core/core-harness.ts";
import { submit } from "../core/random-writes.ts";
import type { WireRequest } from "../wire/requests.ts";

/** What a moving client tells the server. The requests get xids from 1 on. */
export interface MoveDescription extends Partial<Omit<Resume, "position">> {
  readonly position: number;
  readonly watches?: Readonly<Record<string, number>>;
  readonly requests?: readonly WireRequest[];
}

/** A leader without learners, on which sessions move from one connection to another. */
export class MoveHarness extends CoreHarness {
  constructor(options: Partial<MachineOptions> = {}, bufferBytesMax = Infinity) {
    const machine = {
      role: "leader",
      offersMoves: true,
      recordsMoves: true,
      hasLeases: false,
      ...options,
    } as const;
    const budget = { ...fixedBudget(Infinity), bufferBytesMax };
    super({
      machine,
      database: new Database({ hasDigest: true, hasExtendedTypes: false, emulate353TTLNodes: false, budget }),
    });
  }

  /** Opens a movable session with a timeout of 12 s, or continues that of `previous`. */
  handshake(previous?: HarnessClient, intent: MoveIntent = MoveIntent.move): HarnessClient {
    const client = this.open();
    const { sessionId, password: passwd } = previous ?? client;
    const request = {
      protocolVersion: 0,
      lastZxidSeen: ZXID_ZERO,
      timeOut: 12_000,
      sessionId,
      passwd,
      readOnly: false,
    };
    client.send(encodeMoveHandshake(request, intent, new Uint8Array(0)));
    if (client.isClosed) return client;
    const { record } = decodeConnectResponse(client.frames.shift()!);
    client.sessionId = record.sessionId;
    client.password = record.passwd!;
    return client;
  }

  move(previous: HarnessClient, description: MoveDescription): HarnessClient {
    const { position, watches = {}, requests = [], isKeeperDialect = false, replyBytesMax = 0 } = description;
    const client = this.handshake(previous);
    const entries = Object.entries(watches).flatMap(([path, bits]) => [
      Uint8Array.of(bits),
      encode(ustring, path),
    ]);
    client.request(MOVE_OPCODE, Buffer.concat([encode(int, MoveRequest.watches), ...entries]), MOVE_XID);
    submit(client, ...requests);
    const resume = { position: position as Zxid, isKeeperDialect, replyBytesMax };
    client.request(MOVE_OPCODE, encode(int, MoveRequest.resume, Resume, resume), MOVE_XID);
    this.machine.moves.checkInvariants();
    return client;
  }
}

/** Consumes all frames, and returns the notices other than heartbeats. */
export function takeNotices(client: HarnessClient): { kind: number; zxid: number; value: number }[] {
  return client.frames
    .splice(0)
    .filter((frame) => intAt(frame, 0) === MOVE_XID && intAt(frame, 12) !== MoveNotice.heartbeat)
    .map((frame) => ({
      kind: intAt(frame, 12),
      zxid: Number(frame.readBigInt64BE(4)),
      value: intAt(frame, 16),
    }));
}

/** Consumes all frames, and returns the replies and watch events. */
export function takeOrdinaryFrames(client: HarnessClient): Buffer[] {
  return client.frames.splice(0).filter((frame) => intAt(frame, 0) !== MOVE_XID);
}
