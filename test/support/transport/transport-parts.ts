import dns from "node:dns";
import { EventEmitter } from "node:events";
import { isIP, type LookupFunction, Socket } from "node:net";
import { TLSSocket } from "node:tls";
import workerThreads from "node:worker_threads";
import { onTestFinished, vi } from "vitest";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { BacklogBudget } from "../../../src/transport/client-port/backlog-budget.ts";
import {
  ClientConnection,
  type Encryption,
  type ListenerContext,
} from "../../../src/transport/client-port/client-connection.ts";
import { Channel } from "../../../src/transport/io-threads/channel.ts";
import type { ClientThreadsOptions } from "../../../src/transport/io-threads/client-threads.ts";
import { IoThread } from "../../../src/transport/io-threads/io-thread.ts";
import { GssHelper } from "../../../src/transport/kerberos/gss-helper.ts";
import { SharedReader } from "../../../src/transport/sockets/accepted-socket.ts";
import { TlsEndpoint } from "../../../src/transport/tls/tls-endpoint.ts";
import { type DecodedStores, materialOf } from "../../../src/transport/tls/tls-material.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../src/transport/tls/tls-settings.ts";
import { ManualTimer } from "../manual-timer.ts";
import { type Overrides, override } from "../override.ts";
import { replace, replaceUntilRestored } from "../replace.ts";
import { FakeSocket } from "./fake-socket.ts";

const READER = new SharedReader();
const acquireHelper = GssHelper.acquire;

export const ENCRYPTION: Encryption = { protocol: "TLSv1.3", cipher: "", certificate: undefined };
export const EMPTY_STORES: DecodedStores = {
  options: { crl: [] },
  anchors: undefined,
  allowsWeakCertificates: false,
  isCutOff: false,
};

/** A TLS socket that never connects. */
export function idleTlsSocket(overrides: Overrides<TLSSocket> = {}): TLSSocket {
  const socket = new TLSSocket(new Socket());
  onTestFinished(() => void socket.destroy());
  return override(socket, overrides);
}

/** A socket without a connection, which passes each write on separately. */
export function socketWritingTo(write: (chunk: Buffer, done: () => void) => void): Socket {
  const socket = override(new Socket(), {
    _read() {},
    _write: (chunk, _encoding, done) => write(chunk, done),
  });
  Object.assign(socket, { _writev: null });
  return socket;
}

export function listenerContext(overrides: Overrides<ListenerContext> = {}): ListenerContext {
  const context: ListenerContext = {
    handler: { opened() {}, frame() {}, command() {}, closed() {} },
    reader: READER,
    timer: new ManualTimer(),
    log: SILENT_LOG,
    frameBytesMax: 1_000_000,
    outputBytesMax: 1_000_000,
    words: { wordOf: () => undefined, argumentBytesOf: () => 0 },
  };
  return override(context, overrides);
}

/** A client's connection whose socket is silent, and takes all output. */
export function newConnection(overrides: Overrides<ClientConnection> = {}): ClientConnection {
  return override(new ClientConnection(1, new FakeSocket(), "127.0.0.1", listenerContext()), overrides);
}

/** An endpoint without a key. */
export function newEndpoint(overrides: Overrides<TlsEndpoint> = {}): TlsEndpoint {
  const source = { current: materialOf(EMPTY_STORES), isStale: false, watchFiles() {}, close() {} };
  const clock = new VirtualClock();
  const options = {
    settings: DEFAULT_TLS_SETTINGS,
    prefix: "ssl.",
    resolve: async () => [],
    clock,
    timer: clock,
    log: SILENT_LOG,
  };
  return override(new TlsEndpoint(source, options), overrides);
}

/** A channel to a thread that does not exist. */
export function newChannel(overrides: Overrides<Channel> = {}): Channel {
  return override(new Channel({ post() {}, soon() {} }), overrides);
}

export function threadOptions(overrides: Overrides<ClientThreadsOptions> = {}): ClientThreadsOptions {
  const options: ClientThreadsOptions = {
    endpoint: newEndpoint(),
    budget: new BacklogBudget(0),
    env: {},
    log: SILENT_LOG,
    waited() {},
    plan: { count: 2, isAutomatic: true, obstacle: () => undefined },
    timeoutMinMs: 4000,
    timer: new ManualTimer(),
    keepsClients: () => true,
    isStarved: () => false,
  };
  return override(options, overrides);
}

/** Every login gets this helper until the test ends. It has no process, so the test has to override `call`. */
export function useGssHelper(overrides: Overrides<GssHelper>): void {
  const helper = acquireHelper({ KRB5_CONFIG: "unused" });
  // Otherwise later tests would share it.
  helper.release();
  const acquire = vi.spyOn(GssHelper, "acquire").mockReturnValue(override(helper, overrides));
  onTestFinished(() => acquire.mockRestore());
}

/** Every name has these addresses until the test ends. */
export function resolveNamesTo(addresses: readonly string[]): void {
  const found = addresses.map((address) => ({ address, family: isIP(address) }));
  replace<LookupFunction>(dns, "lookup", (_name, _options, done) => done(null, found));
}

export const IGNORING_OBSERVER = { succeeded() {}, failed() {} };

/** An I/O thread whose worker never runs. */
export function newIoThread(overrides: Overrides<IoThread> = {}): IoThread {
  const [worker, options] = [new EventEmitter(), threadOptions()];
  const restore = replaceUntilRestored(
    workerThreads,
    "Worker",
    new Proxy(EventEmitter, { construct: () => worker }),
  );
  try {
    const thread = new IoThread("io-1", options.endpoint.forThreads(), options, () => {});
    worker.emit("message", "loaded");
    onTestFinished(() => void worker.emit("exit", 0));
    return override(thread, overrides);
  } finally {
    restore();
  }
}
