import type { ConnectionOutput } from "../../src/core/ready.ts";
import { encodeConnectRequest } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { ExistsRequest, SetDataRequest } from "../../src/protocol/records/proto.ts";
import { requestBytes } from "../../test/support/clients/wire-client.ts";
import { CoreHarness } from "../../test/support/core/core-harness.ts";
import { type CheckVerdict, count } from "../reports/report.ts";

/** The name of this trial for `--only`. */
export const MILLION_WATCHERS = "million-watchers";

const HELLO = encodeConnectRequest({
  protocolVersion: 0,
  lastZxidSeen: 0,
  timeOut: 30_000,
  sessionId: Int64.ZERO,
  passwd: new Uint8Array(16),
  readOnly: false,
});
const WATCH = requestBytes(1, OpCode.exists, ExistsRequest, { path: "/", watch: true });
const CHANGE = requestBytes(1, OpCode.setData, SetDataRequest, { path: "/", data: null, version: -1 });

/** Whether the output is one frame, and that frame is a watch event. */
function isOneEvent({ bytes }: ConnectionOutput): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  return view.getInt32(0) === bytes.length - 4 && view.getInt32(4) === Xid.notification;
}

/**
 * A million watches on one znode need a million connections, which few machines allow. So this trial drives the
 * server's state machine without sockets.
 */
export function manyWatchers(watchers: number): CheckVerdict {
  const { machine, now } = new CoreHarness();
  const send = (connection: number, bytes: Uint8Array): readonly ConnectionOutput[] => {
    machine.step({ kind: "frame", connection, bytes }, now);
    const { append, output } = machine.takeReady();
    if (append.length === 0) return output;
    machine.step({ kind: "persisted", zxid: append.at(-1)!.zxid }, now);
    return machine.takeReady().output;
  };
  const writer = watchers + 1;
  for (let connection = 1; connection <= writer; connection++) {
    machine.step(
      { kind: "connectionOpened", connection, peerAddress: "127.0.0.1", peerPort: 1, isSecure: false },
      now,
    );
    machine.reuse(send(connection, HELLO)[0]!);
    if (connection !== writer) machine.reuse(send(connection, WATCH)[0]!);
  }
  const notified = (): number =>
    new Set(
      send(writer, CHANGE)
        .filter(isOneEvent)
        .map(({ connection }) => connection),
    ).size;
  const first = notified();
  const second = notified();
  return {
    check: MILLION_WATCHERS,
    scope: `${count(watchers)} sessions watch one znode, without sockets; each gets one event`,
    findings:
      first === watchers && second === 0 ? [] : [`two changes notified ${first} and ${second} sessions`],
  };
}
