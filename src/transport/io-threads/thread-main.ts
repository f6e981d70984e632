// The program of an I/O thread (docs/internals/io-threads.md). An uncaught error ends the thread.
import type { Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";
import type { Log, Timer } from "../../base/ports.ts";
import { clearTimeout, performance, setImmediate, setTimeout, wallMs } from "../../base/real-time.ts";
import { ConnectionAdmission } from "../admission/connection-admission.ts";
import { EncryptedSocket } from "../client-port/encrypted-socket.ts";
import { OutputCopies } from "../client-port/output-copies.ts";
import type { Expiry } from "../tls/expiries.ts";
import type { Rejection } from "../tls/rejection.ts";
import { rejectionNote } from "../tls/rejection-note.ts";
import type { Reloaded } from "../tls/tls-context.ts";
import { TlsEndpoint } from "../tls/tls-endpoint.ts";
import { type DecodedStores, materialOf } from "../tls/tls-material.ts";
import { Channel, Command, decode, type RecordHandler, Report, readBatch } from "./channel.ts";
import { SocketRelay } from "./socket-relay.ts";
import { SHARED_COPY_BYTES_MIN } from "./stored-bodies.ts";
import type { FromThread, Opened, ThreadStart, ToThread } from "./thread-messages.ts";

const port = parentPort!;
const { settings, stores } = workerData as ThreadStart;
const timer: Timer = {
  after(delayMs, callback) {
    const timeout = setTimeout(callback, delayMs);
    return () => clearTimeout(timeout);
  },
  soon: (callback) => void setImmediate(callback),
};
const channel = new Channel({ post: (batch) => port.postMessage(batch, [batch]), soon: timer.soon });
const log: Pick<Log, "warn"> = { warn: (...line) => channel.sendValue(Report.logged, 0, line) };
const admission = new ConnectionAdmission(timer, (...wait) => channel.sendValue(Report.waited, 0, wait));
const relay = new SocketRelay(channel, timer, admission);
const copies = new OutputCopies(SHARED_COPY_BYTES_MIN);
/** The handshakes that wait for the main thread's decision. */
const undecided = new Map<number, (rejection: Rejection | undefined) => void>();

let reloaded: Reloaded | undefined;
const context = {
  current: materialOf(stores),
  isStale: false,
  watchFiles: (callback?: Reloaded) => void (reloaded = callback),
  close() {},
};
const clock = { now: () => ({ elapsedMs: performance.now(), wallMs: wallMs() }) };
const endpoint = new TlsEndpoint(context, {
  settings,
  prefix: "ssl.",
  isClientPort: true,
  clock,
  timer,
  log,
});
endpoint.watchFiles();

function accept(id: number, socket: Socket, isUnified: boolean): void {
  let expiry: Expiry | undefined;
  const plain = (): void => {
    channel.sendValue(Report.opened, id, {} satisfies Opened);
    relay.add(id, (onBytes) => socket.on("data", onBytes).resume());
  };
  // The new object does not know that the option is on, and would ignore the call that turns it off.
  socket.setNoDelay(true);
  endpoint.accept(socket, {
    admission,
    plain: isUnified ? plain : undefined,
    closingBytes: rejectionNote,
    admitLater(decide) {
      undecided.set(id, decide);
      channel.send(Report.began, id);
    },
    certified: (certificate) => void (expiry = certificate),
    succeeded(secure, encryption) {
      channel.sendValue(Report.opened, id, { encryption, expiry } satisfies Opened);
      relay.add(id, (onBytes) => new EncryptedSocket(secure, copies, socket).deliverTo(onBytes, () => {}));
    },
    failed(_, rejection) {
      undecided.delete(id);
      channel.sendValue(Report.failed, id, rejection);
    },
  });
}

const handle: RecordHandler = (kind, id, payload) => {
  if (kind === Command.stopAccepting) endpoint.close();
  else if (kind !== Command.admit) relay.handle(kind, id, payload);
  else {
    undecided.get(id)?.(decode<Rejection | null>(payload) ?? undefined);
    undecided.delete(id);
  }
};

async function reload(next: DecodedStores): Promise<void> {
  const previous = context.current;
  context.current = materialOf(next);
  await reloaded?.(previous).catch(({ message }: Error) =>
    log.warn({}, `cannot check the open connections: ${message}`),
  );
  port.postMessage("loaded" satisfies FromThread);
}

port.on("message", (message: ToThread) => {
  if (message instanceof ArrayBuffer) readBatch(message, handle);
  else if ("socket" in message) accept(message.id, message.socket, message.isUnified);
  else void reload(message.stores);
});
port.on("messageerror", (error) => {
  throw error;
});
port.postMessage("loaded" satisfies FromThread);
