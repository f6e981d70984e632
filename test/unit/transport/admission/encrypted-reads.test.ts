import { expect, it } from "vitest";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";
import { ReadRound } from "../../../../src/transport/admission/read-round.ts";
import { ClientConnection } from "../../../../src/transport/client-port/client-connection.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { override } from "../../../support/override.ts";
import { listenerContext, socketWritingTo } from "../../../support/transport/transport-parts.ts";

const READ_BYTES = 4096;
const SETUP_READS = 6;

function frameOf(length: number): Buffer {
  const frame = Buffer.alloc(4 + length);
  frame.writeInt32BE(length);
  return frame;
}

/** An established TLS connection during a round. Like TLS, the test may deliver the rest of a read after a pause. */
function connectionInRound() {
  const lengths = [] as number[];
  const records = [] as number[];
  const paused = [] as (() => void)[];
  const socket = socketWritingTo((chunk, done) => {
    records.push(chunk.length);
    done();
  });
  const context = listenerContext({
    log: SILENT_LOG,
    timer: { after: () => () => {} },
    words: { wordOf() {} },
    handler: { frame: (_: unknown, { length }: Buffer) => lengths.push(length), closed() {} },
    admission: override(new ConnectionAdmission(new ManualTimer()), {
      round: override(new ReadRound(0), { atEnd: (resume: () => void) => paused.push(resume) }),
    }),
    oversize: { isAnswered: true, count() {} },
    frameBytesMax: 200_000,
  });
  const connection = new ClientConnection(1, Object.assign(socket, { destroySoon() {} }), "", context, {
    protocol: "TLSv1.3",
    cipher: "",
    certificate: undefined,
  });
  connection.send(frameOf(0));
  records.length = 0;
  const receive = (bytes: Buffer): void => {
    for (let at = 0; at < bytes.length; at += READ_BYTES)
      socket.emit("data", bytes.subarray(at, at + READ_BYTES));
  };
  for (let read = 0; read < SETUP_READS; read++) receive(frameOf(8));
  lengths.length = 0;
  return { connection, socket, receive, lengths, records, endRound: () => paused.shift()!() };
}

it("reads one whole request in a round, however many records it has", () => {
  const { socket, receive, lengths } = connectionInRound();
  receive(frameOf(100_000));
  receive(frameOf(8));
  expect([lengths, socket.isPaused()]).toEqual([[100_000], true]);
});

it("delivers the last requests of a client that closes while it is paused", () => {
  const { connection, socket, receive, lengths, endRound } = connectionInRound();
  receive(frameOf(20));
  receive(frameOf(8));
  socket.emit("end");
  endRound();
  expect([lengths, connection.isOpen, connection.wasClosedHere]).toEqual([[20, 8], false, false]);
});

it("does not mistake the data of an oversize request for packed frames", () => {
  const { connection, receive, records } = connectionInRound();
  const setData = frameOf(300_000);
  setData.set([0, 0, 0, 1, 0, 0, 0, 5, 0, 0, 0, 2, ...Buffer.from("/a")], 4);
  receive(setData);
  connection.send(Buffer.concat([frameOf(16), frameOf(16)]));
  expect(records).toEqual([20, 20]);
});
