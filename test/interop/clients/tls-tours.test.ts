import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { connectLazily } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { badKeyStores, TestCa } from "../../support/security/test-ca.ts";
import { classPath } from "../../support/servers/apache.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import { PROGRAMS, peers } from "../support/peers.ts";
import { expectSameRun } from "../support/same-program.ts";

const directory = mkdtempSync(join(tmpdir(), "tls-tours-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const issuer = new TestCa();
const trust = file("trust.pem", issuer.pem);
const alice = file("alice.pem", issuer.issue("alice", { use: "client", hosts: [] }));
const SERVER = {
  serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
  "ssl.keyStore.location": file("server.pem", issuer.issue("server")),
  "ssl.trustStore.location": trust,
};

function java(path: string, program: string, keyStore = alice): string[] {
  return [
    ...[
      "java",
      "-XX:+UseSerialGC",
      "-XX:TieredStopAtLevel=1",
      "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
    ],
    "-Dzookeeper.client.secure=true",
    // Apache 3.8 supports only TLS 1.2, and the 3.9 client offers only 1.3 by default.
    "-Dzookeeper.ssl.enabledProtocols=TLSv1.3,TLSv1.2",
    "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
    `-Dzookeeper.ssl.keyStore.location=${keyStore}`,
    `-Dzookeeper.ssl.trustStore.location=${trust}`,
    ...["-cp", path, program],
  ];
}

/** Runs a program against the secure port of both servers, and expects the same lines. */
async function tourWith(ioThreads: number, command: readonly string[]): Promise<readonly string[]> {
  const secureClientPort = await freePort();
  const config = { ...SERVER, secureClientPort, ioThreads };
  return expectSameRun(() => [...command, `127.0.0.1:${secureClientPort}`], {}, { config });
}

/** Builds the C tutorial unchanged, with its call of `zookeeper_init` replaced by the one for TLS. */
async function buildSecureTutorial(): Promise<string> {
  const { secureC } = peers();
  rmSync(join(directory, "zookeeper"), { force: true });
  symlinkSync(`${secureC}/include`, join(directory, "zookeeper"));
  const source = `#include <zookeeper/zookeeper.h>
#define zookeeper_init(host, ...) zookeeper_init_ssl(host, "${trust},${alice},${alice}", __VA_ARGS__)
#include "${PROGRAMS}/c/tutorial.c"\n`;
  const program = join(directory, "tutorial");
  await promisify(execFile)("cc", [
    ...["-DTHREADED", "-DHAVE_OPENSSL_H", `-I${directory}`, `-I${secureC}/include`, `-I${secureC}/generated`],
    ...[
      "-o",
      program,
      file("secure.c", source),
      `${secureC}/libzookeeper.a`,
      "-lssl",
      "-lcrypto",
      "-lpthread",
      "-lm",
    ],
  ]);
  // OpenSSL writes to a socket that the restart has closed. A C program that uses it must ignore SIGPIPE.
  return `trap "" PIPE; exec ${program} "$0"`;
}

describe.each([0, 4])(
  "over TLS, real clients get the same results with %i I/O threads as on Apache 3.8",
  (ioThreads) => {
    const tour = (command: readonly string[]) => tourWith(ioThreads, command);

    test("Apache's Java client 3.9: every synchronous call, restart", async () => {
      const lines = await tour(java(peers().javaPrograms39, "ClientTour"));
      expect(lines).toContain("after restart: 'kept'");
      expect(lines.at(-1)).toBe("done");
    });

    test("Apache's Java client 3.8: the asynchronous calls", async () => {
      const lines = await tour(java(`${peers().javaPrograms38}:${classPath("apache-3.8")}`, "AsyncTour"));
      expect(lines).toContain("version 501");
    });

    if (IS_FULL_TIER)
      test("Curator: framework, locks, leader, barriers, counters, caches, restart", async () => {
        const lines = await tour(java(peers().javaPrograms39, "CuratorTour"));
        expect(lines).toContain("after restart 'yes' true");
        expect(lines.at(-1)).toBe("done");
      });

    test("the C client: tutorial, multi, watches, restart", async () => {
      const lines = await tour(["sh", "-c", await buildSecureTutorial()]);
      expect(lines.at(-1)).toBe("done");
    });
  },
);

describe("an expired certificate of an Apache peer is reported", () => {
  const { pem } = badKeyStores(issuer).expired;
  const expired = file("expired.pem", pem);

  test.each([
    ["the client's", expired, SERVER["ssl.keyStore.location"], /its certificate \(CN=old\) has expired/],
    ["our own", alice, expired, /certificate of CN=old expired on.*it refused our certificate/s],
  ])("by our server: %s", async (_, ofClient, ofServer, line) => {
    const config = { ...SERVER, "client.portUnification": true, "ssl.keyStore.location": ofServer };
    const server = await startServerProcess("menagerie", { config });
    onTestFinished(() => server.dispose());
    const [command, ...args] = java(classPath("apache-3.9"), "org.apache.zookeeper.ZooKeeperMain", ofClient);
    const shell = execFile(command!, [...args, "-server", server.address, "ls", "/"], () => {});
    onTestFinished(() => void shell.kill("SIGKILL"));
    await expect.poll(() => server.log(), { timeout: 60_000 }).toMatch(line);
  });

  test("by our client", async () => {
    const secureClientPort = await freePort();
    const server = await startServerProcess("apache-3.9", { config: { ...SERVER, secureClientPort } });
    onTestFinished(() => server.dispose());
    await using zk = connectLazily(`127.0.0.1:${secureClientPort}`, {
      tls: { ca: issuer.pem, key: pem, cert: pem },
    });
    const failure = await until(
      "a refusal",
      () => zk.connectionFailures.find(({ kind }) => kind === "tls"),
      60_000,
    );
    expect(failure.message).toContain("the certificate of CN=old expired on");
  });
});
