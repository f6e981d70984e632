import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import { nodeClock } from "../../../src/server/node-ports.ts";
import type { HandshakeObserver } from "../../../src/transport/tls/tls-acceptor.ts";
import { openTlsEndpoint } from "../../../src/transport/tls/tls-endpoint.ts";
import { DEFAULT_TLS_SETTINGS, type TlsSettings } from "../../../src/transport/tls/tls-settings.ts";
import { badKeyStores, TestCa } from "./test-ca.ts";

export const testCa = new TestCa();
export const good = testCa.issue("good");
export const bad = badKeyStores(testCa);
export const crl = testCa.revocationList([bad.revoked.pem]);
const ADDRESSES: Record<string, string[]> = { "here.test": ["127.0.0.1"], "there.test": ["192.0.2.1"] };

/** An endpoint whose files, name resolution and timeouts the test controls. */
export async function side(
  settings: Partial<TlsSettings> = {},
  provided: Record<string, string | Buffer> = {},
) {
  const files: Record<string, string | Buffer> = { key: good, trust: testCa.pem, crl, ...provided };
  const lines: string[] = [];
  const note = (_: object, line: string) => void lines.push(line);
  const timeouts = new Map<() => void, number>();
  const endpoint = await openTlsEndpoint({
    settings: { ...DEFAULT_TLS_SETTINGS, keyStoreLocation: "key", trustStoreLocation: "trust", ...settings },
    prefix: "ssl.",
    reloads: true,
    readFile: async (path) => Buffer.from(files[path] ?? (await Promise.reject<string>(new Error("ENOENT")))),
    resolve: async (name) => ADDRESSES[name] ?? [],
    clock: nodeClock,
    timer: {
      soon: setImmediate,
      after(ms, callback) {
        timeouts.set(callback, ms);
        return () => timeouts.delete(callback);
      },
    },
    log: { debug: note, info: note, warn: note, error: note, fatal: note },
  });
  onTestFinished(() => endpoint.close());
  const fire = async (wantedMs: number) => {
    for (const [callback, ms] of [...timeouts])
      if (ms === wantedMs && timeouts.delete(callback)) await callback();
  };
  return { endpoint, files, lines, fire, timeouts };
}
type Side = Awaited<ReturnType<typeof side>>;

export async function socketPair(): Promise<{ dialed: Socket; accepted: Socket }> {
  const server = createServer({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true }).listen(
    0,
    "127.0.0.1",
  );
  await once(server, "listening");
  const dialed = connect({ port: (server.address() as AddressInfo).port, host: "127.0.0.1", noDelay: true });
  const [[accepted]] = await Promise.all([once(server, "connection"), once(dialed, "connect")]);
  server.close();
  dialed.on("error", () => {});
  onTestFinished(() => void [dialed.destroy(), accepted.destroy()]);
  return { dialed, accepted };
}

export function outcome(begin: (observer: HandshakeObserver) => void): Promise<string> {
  return new Promise((failed) =>
    begin({ failed, succeeded: (_, e) => failed(`ok ${e.certificate?.subject} ${e.protocol} ${e.cipher}`) }),
  );
}

export async function handshake(
  server: Side,
  client: Side,
  host = "localhost",
  knownHosts: string[] = [],
  isFallback = false,
) {
  const { dialed, accepted } = await socketPair();
  const [atServer, atClient] = await Promise.all([
    outcome((observer) => server.endpoint.accept(accepted, { ...observer, knownHosts })),
    outcome((observer) => client.endpoint.connect(dialed, host, observer, isFallback)),
  ]);
  return { atServer, atClient };
}
