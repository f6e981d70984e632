import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeClock } from "../../../../src/server/node-ports.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { ConnectionAdmission } from "../../../../src/transport/admission/connection-admission.ts";
import { dial } from "../../../../src/transport/dialling/dialer.ts";
import { queryOverTls } from "../../../../src/transport/dialling/four-letter-client.ts";
import { negotiationOf } from "../../../../src/transport/tls/negotiation.ts";
import { ABANDONED, CLOSED } from "../../../../src/transport/tls/rejection.ts";
import type { AcceptObserver } from "../../../../src/transport/tls/tls-acceptor.ts";
import {
  openTlsEndpoint,
  TlsEndpoint,
  type TlsEndpointOptions,
} from "../../../../src/transport/tls/tls-endpoint.ts";
import { readTlsFiles, tlsMaterialOf } from "../../../../src/transport/tls/tls-material.ts";
import {
  acceptingSettings,
  DEFAULT_TLS_SETTINGS,
  diallingSettings,
  type TlsSettings,
} from "../../../../src/transport/tls/tls-settings.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { override } from "../../../support/override.ts";
import { build, buildCa, EXPIRED } from "../../../support/security/certificate-builder.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

const host = "127.0.0.1";
const ca = new TestCa();
const oldRoot = buildCa("old", { days: EXPIRED });
const key = ca.issue("own", { hosts: [host, "zk.test"] });
const crl = ca.revocationList([key]);
const FILES: Record<string, string> = {
  key,
  crl,
  trust: ca.pem + oldRoot.pem + crl,
  cutCrl: `${crl}-----BEGIN X509 CRL-----\n`,
  one: "1 \n",
  two: "2",
  // It has an intermediate CA, no key usage, and the address of another host.
  other: build("other", { issuer: buildCa("middle", { issuer: oldRoot }), host: Buffer.of(127, 0, 0, 9) })
    .store,
};
const readFile = async (name: string) => Buffer.from(FILES[name]!);
const settingsOf = (changes: Partial<TlsSettings>) => ({
  ...DEFAULT_TLS_SETTINGS,
  keyStoreLocation: "key",
  trustStoreLocation: "trust",
  ...changes,
});
const materialOf = async (changes: Partial<TlsSettings>) =>
  tlsMaterialOf(await readTlsFiles(settingsOf(changes), readFile), settingsOf(changes), "", Date.now());
const optionsOf = (changes: Partial<TlsSettings> = {}): TlsEndpointOptions => ({
  settings: settingsOf(changes),
  prefix: "",
  reloads: false,
  readFile,
  resolve: async () => [],
  clock: nodeClock,
  timer: new ManualTimer(),
  log: SILENT_LOG,
});
const sourceOf = async () => ({
  current: await materialOf({}),
  isStale: false,
  watchFiles: vi.fn(),
  close() {},
});
const namesOf = (endpoint: TlsEndpoint, wanted: string) =>
  [...endpoint.expiries()].filter(({ kind }) => kind === wanted).map(({ name }) => name);

/** `outcome` is the first accepted socket, or the reason for its rejection. */
async function serve(endpoint: TlsEndpoint, observer: Partial<AcceptObserver> = {}) {
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true });
  const sockets: Socket[] = [];
  const outcome = new Promise<Socket | string>((done) =>
    server.on("connection", (socket) => {
      sockets.push(socket);
      endpoint.accept(socket, { succeeded: done, failed: done, ...observer });
    }),
  );
  await once(server.listen(0, host), "listening");
  onTestFinished(() => {
    server.close();
    endpoint.close();
    for (const socket of sockets) socket.destroy();
  });
  const { port } = server.address() as AddressInfo;
  const open = async () => {
    const socket = connect({ port, host, noDelay: true }).on("error", () => {});
    sockets.push(socket);
    await once(socket, "connect");
    return socket;
  };
  return { port, outcome, open };
}

async function connectToItself(endpoint: TlsEndpoint, observer: Partial<AcceptObserver> = {}) {
  const { open, outcome } = await serve(endpoint, observer);
  const socket = await open();
  return Promise.all([
    outcome,
    new Promise<Socket | string>((done) => endpoint.connect(socket, host, { succeeded: done, failed: done })),
  ]);
}

test.each([true, false])(
  "without host verification, peers count as clients only on a client port (%s)",
  async (isClientPort) => {
    const endpoint = await openTlsEndpoint({
      ...optionsOf({ keyStoreLocation: "other", verifiesServerName: false, verifiesClientName: true }),
      isClientPort,
    });
    const certified = vi.fn();
    const ends = [
      ...(await connectToItself(endpoint)),
      ...(await connectToItself(endpoint)),
      ...(await connectToItself(endpoint, { certified })),
    ];
    expect(ends.filter((end) => typeof end === "string")).toEqual([]);
    await once((ends[0] as Socket).destroy(), "close");
    expect([namesOf(endpoint, "client_certificate"), certified.mock.calls.length]).toEqual(
      isClientPort ? [["CN=other"], 1] : [[], 0],
    );
  },
);

test.each([
  [true, "CN=own"],
  [false, "CN=own,CN=other,CN=middle"],
])("a client port (%s) has no key for dialling", async (isClientPort, names) => {
  const endpoint = await openTlsEndpoint({ ...optionsOf({ clientKeyStoreLocation: "other" }), isClientPort });
  expect(namesOf(endpoint, "certificate").join()).toBe(names);
});

test("a revocation during a dialed handshake fails it", async () => {
  const [dialling, revoking] = [await sourceOf(), await materialOf({ checksCrl: true })];
  const [, dialed] = await connectToItself(new TlsEndpoint(await sourceOf(), optionsOf(), dialling), {
    admit: () => void (dialling.current = revoking),
  });
  expect(typeof dialed).toBe("string");
});

test.each([
  [true, ABANDONED],
  [false, CLOSED],
])("the queue has no deadline, and is blamed only for a delay (%s)", async (wasDelayed, { reason }) => {
  const timer = new ManualTimer();
  const deadlines: number[] = [];
  const enqueue = ({ start }: { start(wasDelayed: boolean): void }) => {
    deadlines.push(timer.count);
    setImmediate(() => {
      start(wasDelayed);
      socket.destroy();
    });
    return () => {};
  };
  const { open, outcome } = await serve(await openTlsEndpoint({ ...optionsOf(), timer }), {
    admission: override(new ConnectionAdmission(timer), { enqueue }),
  });
  const socket = await open();
  socket.write(Buffer.of(0x16));
  expect([await outcome, deadlines]).toEqual([reason, [0]]);
});

test("a TLS error after the handshake ends the connection", async () => {
  const [accepted] = (await connectToItself(await openTlsEndpoint(optionsOf()))) as Socket[];
  accepted!.emit("_tlsError", new Error("bad record mac"));
  expect(accepted!.destroyed).toBe(true);
});

test("a reload waits for the threads, and a close reaches them", async () => {
  const [source, openEndpoints, stopAccepting] = [await sourceOf(), new Set<TlsEndpoint>(), vi.fn()];
  const endpoint = new TlsEndpoint(source, { ...optionsOf(), openEndpoints });
  endpoint.useThreads({ accept() {}, stopAccepting }, () => new Promise(() => {}));
  endpoint.watchFiles();
  expect(await hasSettled(source.watchFiles.mock.lastCall![0](source.current))).toBe(false);
  endpoint.close();
  expect([openEndpoints.size, stopAccepting.mock.calls.length]).toEqual([0, 1]);
});

test.each([
  ["verified", "zk.test", "key", "trust", true],
  ["verified", "x.test", "key", "trust", false],
  ["nameOrAddress", "x.test", "key", "trust", true],
  ["anyName", "x.test", "other", "trust", true],
  ["anyName", "x.test", "other", "key", false],
  ["unverified", "x.test", "other", "key", true],
] as const)(
  "a client with server=%s and servername=%s accepts %s by %s: %s",
  async (server, servername, keyStoreLocation, trust, expected) => {
    const { port, outcome } = await serve(
      await openTlsEndpoint(optionsOf({ keyStoreLocation, clientAuth: "none" })),
    );
    const tls = { server, servername, trustStore: await readFile(trust) };
    expect(
      await new Promise((done) => {
        const link = dial(
          { host, port, tls },
          { opened: () => done(true), closed: () => done(false), received() {} },
        );
        onTestFinished(() => link.close());
      }),
    ).toBe(expected);
    if (expected) expect(((await outcome) as TLSSocket & { servername: string }).servername).toBe(servername);
  },
);

test("a four-letter word gets a response of several records intact", async () => {
  const text = Array.from({ length: 9000 }, (_, at) => at).join();
  const { port } = await serve(await openTlsEndpoint(optionsOf({ clientAuth: "none" })), {
    succeeded: (socket) => void socket.once("data", () => socket.end(text)).resume(),
  });
  expect(await queryOverTls({ host, port, tls: { ca: ca.pem } }, "cons", 300_000)).toBe(text);
});

test("each store has its own password file, whose change is noticed", async () => {
  const settings = settingsOf({
    keyStorePasswordPath: "one",
    trustStorePasswordPath: "two",
    clientKeyStoreLocation: "key",
    serverTrustStoreLocation: "trust",
  });
  const all = await Promise.all(
    [settings, diallingSettings(settings), acceptingSettings(settings)].map((each) =>
      readTlsFiles(each, readFile),
    ),
  );
  expect(all.map(({ keyStore, trustStore }) => `${keyStore!.password}|${trustStore!.password}`)).toEqual([
    "1 |2",
    "|2",
    "1 |",
  ]);
  expect(new Set(all.map(({ fingerprint }) => fingerprint)).size).toBe(3);
});

test("a file of lists is named, checked for its end, and no substitute for OCSP", async () => {
  const { isCutOff, expiries } = await materialOf({ crlLocation: "cutCrl" });
  expect([isCutOff, expiries.at(-1)!.name]).toEqual([true, "cutCrl"]);
  await expect(materialOf({ crlLocation: "crl", checksOcsp: true })).rejects.toThrow("ocsp=true");
});

test("with weak certificates allowed, the public CAs are checked by Java's rules", async () => {
  expect((await materialOf({ trustStoreLocation: null, allowsWeakCertificates: true })).trust).toBeDefined();
});

test("Java's other spellings are understood, and retired protocols alone are rejected", () => {
  const negotiate = (changes: Partial<TlsSettings>) => negotiationOf(settingsOf(changes), "", () => {});
  expect(negotiate({ protocol: "tlsv1.2", cipherSuites: ["SSL_RSA_WITH_AES_128_CBC_SHA"] })).toEqual({
    minVersion: "TLSv1.2",
    maxVersion: "TLSv1.2",
    ciphers: "AES128-SHA",
  });
  expect(() => negotiate({ enabledProtocols: ["TLSv1.1"] })).toThrow("not supported");
});
