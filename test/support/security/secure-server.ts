import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { connectLazily, type TlsOptions } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { type ServerPorts, startServer } from "../../../src/server/start-server.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { until } from "../until.ts";
import { TestCa } from "./test-ca.ts";

const TIMEOUT_MS = 20_000;

/** The CA that {@link secureServer} and {@link tlsAs} trust. */
export const testCa = new TestCa();

/** The TLS options of a client with this key store, or without a certificate. */
export function tlsAs(keyStore?: string): TlsOptions {
  return { ca: testCa.pem, ...(keyStore && { keyStore: Buffer.from(keyStore) }) };
}

/**
 * Starts an in-process server with a plain and a secure port. It is stopped after the test.
 * @param files the contents of the files that keys of the configuration name, by key
 */
export async function secureServer(
  entries: Record<string, string> = {},
  files: Record<string, string | Buffer> = {},
  ports: ServerPorts = {},
) {
  const dataDir = mkdtempSync(join(tmpdir(), "secure-server-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const write = (key: string, contents: string | Buffer): string => {
    writeFileSync(join(dataDir, `${key}.pem`), contents);
    return join(dataDir, `${key}.pem`);
  };
  const stores = {
    "ssl.keyStore.location": testCa.issue("server"),
    "ssl.trustStore.location": testCa.pem,
    ...files,
  };
  const paths = Object.fromEntries(
    Object.entries(stores).map(([key, contents]) => [key, write(key, contents)]),
  );
  const config = configFromEntries({
    dataDir,
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    forceSync: "no",
    "admin.enableServer": "false",
    "4lw.commands.whitelist": "*",
    "history.admitAllClients": "true",
    ...paths,
    ...entries,
  });
  const lines: string[] = [];
  const note = (_: object, line: string) => void lines.push(line);
  const server = await startServer(config, {
    log: { debug() {}, info: note, warn: note, error: note, fatal: note },
    ...ports,
  });
  onTestFinished(() => server.close());
  const sendCommand = (word: string) => sendFourLetterWord("127.0.0.1", server.clientPort!, word, TIMEOUT_MS);
  const deadline = { timeout: TIMEOUT_MS, interval: 5 };
  return {
    server,
    paths,
    lines,
    write,
    sendCommand,
    plain: `127.0.0.1:${server.clientPort}`,
    secure: `127.0.0.1:${server.secureClientPort}`,
    expectLine: (line: RegExp) => expect.poll(() => lines.join("\n"), deadline).toMatch(line),
    expectMetric: (name: string, value: number) =>
      expect.poll(() => sendCommand("mntr"), deadline).toContain(`zk_${name}\t${value}\n`),
  };
}

/** The message with which our client reports its first failed attempt. */
export async function firstFailure(address: string, tls?: TlsOptions): Promise<string> {
  await using zk = connectLazily(address, { tls });
  return (await until("a failed attempt", () => zk.connectionFailures[0], TIMEOUT_MS)).message;
}
