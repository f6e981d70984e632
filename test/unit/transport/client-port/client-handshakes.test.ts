import { Socket } from "node:net";
import { expect, test } from "vitest";
import { HandshakeCounts, runHandshake } from "../../../../src/transport/client-port/client-handshakes.ts";
import type { AcceptObserver } from "../../../../src/transport/tls/tls-acceptor.ts";
import { ENCRYPTION, idleTlsSocket, newEndpoint } from "../../../support/transport/transport-parts.ts";

test("only an admitted handshake frees a place, whether it succeeds or fails", () => {
  const counts = new HandshakeCounts();
  let isServing = true;
  const accept = (): AcceptObserver => {
    const observers: AcceptObserver[] = [];
    const acceptor = newEndpoint({
      accept: (_: unknown, observer: AcceptObserver) => observers.push(observer),
    });
    const tls = { acceptor, counts, isUnified: false, outstandingMax: 2, dropsEarly: () => !isServing };
    runHandshake(new Socket(), tls, undefined, { opened() {}, rejected() {} });
    return observers[0]!;
  };
  const fail = (observer: AcceptObserver, code: string) => observer.failed(code, { code, reason: code });
  const begin = (): AcceptObserver => {
    const observer = accept();
    const rejection = observer.admit!();
    if (rejection !== undefined) fail(observer, rejection.code);
    return observer;
  };
  const [first, second] = [begin(), begin(), begin(), begin()];
  fail(accept(), "NO_BYTES");
  fail(accept(), "NOT_TLS");
  isServing = false;
  begin();
  expect(counts).toEqual({ outstanding: 2, exceeded: 2, droppedEarly: 1, failed: 1, abandoned: 0 });
  first.succeeded(idleTlsSocket(), ENCRYPTION);
  fail(second, "CLOSED");
  expect(counts).toMatchObject({ outstanding: 0, failed: 2, abandoned: 1 });
});
