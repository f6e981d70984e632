import { EventEmitter, once } from "node:events";
import workerThreads from "node:worker_threads";
import { afterEach, expect, test, vi } from "vitest";
import { Channel, Command, decode, Report, readBatch } from "../../../../src/transport/io-threads/channel.ts";
import type { Expiry } from "../../../../src/transport/tls/expiries.ts";
import { OpenPeers } from "../../../../src/transport/tls/open-peers.ts";
import { rejectionNote } from "../../../../src/transport/tls/rejection-note.ts";
import { TlsEndpoint } from "../../../../src/transport/tls/tls-endpoint.ts";
import { hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { replace } from "../../../support/replace.ts";
import { buildCa } from "../../../support/security/certificate-builder.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";
import { ENCRYPTION, idleTlsSocket } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

test("a thread relays overlapping handshakes, and confirms a reload after its closes", async () => {
  const reports: unknown[] = [];
  const port = new EventEmitter();
  const postMessage = (message: ArrayBuffer | "loaded") =>
    message === "loaded"
      ? port.emit(message)
      : readBatch(message, (kind, id, payload) =>
          reports.push([kind, id, payload.length > 0 ? decode(payload) : null]),
        );
  const stores = { options: { crl: [] }, anchors: [buildCa("old").pem, buildCa("new").pem] };
  replace(workerThreads, "parentPort", Object.assign(port, { postMessage }));
  replace(workerThreads, "workerData", { settings: {}, stores });
  const accept = vi.spyOn(TlsEndpoint.prototype, "accept").mockReturnValue(() => {});
  const close = vi.spyOn(TlsEndpoint.prototype, "close");
  // The program starts when it is imported, and a new query starts it anew.
  const program = `../../../../src/transport/io-threads/thread-main.ts?${process.hrtime.bigint()}`;
  await import(program);
  const channel = new Channel({ post: (batch) => port.emit("message", batch), soon: (flush) => flush() });
  const begin = (id: number, isUnified: boolean) => {
    const [socket, decide] = [Object.assign(new FakeSocket(), { setNoDelay() {} }), vi.fn()];
    port.emit("message", { id, socket, isUnified });
    const observer = accept.mock.lastCall![1];
    observer.admitLater!(decide);
    expect([observer.plain !== undefined, observer.closingBytes]).toEqual([isUnified, rejectionNote]);
    return { ...observer, socket, decide };
  };

  const [good, gone, limited] = [begin(1, false), begin(2, true), begin(3, false)];
  const rejection = { code: "CLOSED", reason: "left" };
  const expiry: Expiry = { kind: "client_certificate", name: "soon", startMs: 0, endMs: 1 };
  good.certified!(expiry);
  gone.certified!({ ...expiry, name: "later" });
  gone.failed("", rejection);
  for (const id of [1, 2, 3]) channel.sendValue(Command.admit, id, id === 3 ? rejection : null);
  expect([good, gone, limited].map(({ decide }) => decide.mock.calls)).toStrictEqual([
    [[undefined]],
    [],
    [[rejection]],
  ]);
  good.succeeded(idleTlsSocket({ destroy() {} }), ENCRYPTION);
  channel.send(Command.resetAndDestroy, 1);
  await nextTurn();
  expect(good.socket.closes).toEqual(["reset"]);
  expect(reports).toEqual([
    ...[1, 2, 3].map((id) => [Report.began, id, null]),
    [Report.failed, 2, rejection],
    [Report.opened, 1, { encryption: ENCRYPTION, expiry }],
  ]);

  vi.spyOn(OpenPeers.prototype, "closeRetired").mockReturnValue(once(port, "checked"));
  const loaded = once(port, "loaded");
  port.emit("message", { stores: { ...stores, anchors: stores.anchors.slice(1) } });
  expect(await hasSettled(loaded)).toBe(false);
  port.emit("checked");
  await loaded;
  channel.send(Command.stopAccepting, 0);
  expect(close).toHaveBeenCalledOnce();
});
