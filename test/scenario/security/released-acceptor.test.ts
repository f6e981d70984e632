import { connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { describe, expect, test } from "vitest";
import { listenForClients } from "../../../src/transport/client-port/client-listener.ts";
import type { AcceptObserver } from "../../../src/transport/tls/tls-acceptor.ts";
import { secureServer, testCa } from "../../support/security/secure-server.ts";
import { TestCa } from "../../support/security/test-ca.ts";

/** Starts a server whose `listen` port replaces each observer, and resolves with its secure port. */
async function startWith(replace: (observer: AcceptObserver) => AcceptObserver): Promise<number> {
  const listen: typeof listenForClients = ({ tls, ...options }) =>
    listenForClients({
      ...options,
      tls: tls && {
        ...tls,
        acceptor: {
          accept: (socket, observer) => tls.acceptor.accept(socket, replace(observer)),
          watchFiles: () => tls.acceptor.watchFiles(),
          close: () => tls.acceptor.close(),
        },
      },
    });
  return (await secureServer({}, {}, { listen })).server.secureClientPort!;
}

const custom = (code: string): Uint8Array => Buffer.from(`custom ${code}`);

describe.each<[string, (observer: AcceptObserver) => AcceptObserver]>([
  [
    "sets it in an observer of its own",
    ({ succeeded, failed, admit }) => ({ succeeded, failed, admit, farewell: custom }),
  ],
  ["overrides it in the server's observer", (observer) => ({ ...observer, farewell: custom })],
])("a released `listen` port knows only `farewell`, and %s", (_, replace) => {
  test("a plain client gets its bytes", async () => {
    const socket = connect(await startWith(replace), "127.0.0.1");
    socket.write("ruok and more");
    expect(`${await buffer(socket)}`).toBe("custom NOT_TLS");
  });

  test("a client with an untrusted certificate gets its bytes", async () => {
    const options = { host: "127.0.0.1", ca: testCa.pem, checkServerIdentity: () => undefined };
    const pem = new TestCa().issue("client");
    const socket = connectTls({ ...options, cert: pem, key: pem, port: await startWith(replace) });
    expect(`${await buffer(socket)}`).toMatch(/^custom [A-Z_]+$/);
  });
});

test("a released `listen` port can call the server's `farewell`", async () => {
  const port = await startWith(({ succeeded, failed, admit, farewell }) => ({
    succeeded,
    failed,
    admit,
    farewell: (code) => Buffer.concat([farewell!(code), custom(code)]),
  }));
  const socket = connect(port, "127.0.0.1");
  socket.write("ruok and more");
  const tlsAlert = Buffer.of(0x15, 3, 3, 0, 2, 2, 70);
  expect(await buffer(socket)).toEqual(Buffer.concat([tlsAlert, custom("NOT_TLS")]));
});
