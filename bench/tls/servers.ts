import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../test/support/free-port.ts";
import { TestCa } from "../../test/support/security/test-ca.ts";
import type { BenchContext } from "../bench-context.ts";
import type { SubjectName } from "../options.ts";
import type { Cluster } from "../servers/cluster.ts";

/** The settings for both servers. */
const PROTOCOL = "TLSv1.3";
const CIPHER_SUITE = "TLS_AES_128_GCM_SHA256";

/** A running server with a plain port and a secure one. */
export interface SecureSubject extends AsyncDisposable {
  readonly subject: Cluster;
  readonly securePort: number;
  /** The stores of every client, as PEM. */
  readonly stores: { readonly keyStore: string; readonly trustStore: string };
}

/** Starts a server on an empty directory and prepares the load generator for it. */
export async function startSecure(name: SubjectName, context: BenchContext): Promise<SecureSubject> {
  const directory = mkdtempSync(join(context.scratch, "tls-"));
  const ca = new TestCa();
  const stores = { keyStore: ca.issue("client"), trustStore: ca.pem };
  writeFileSync(join(directory, "key.pem"), ca.issue("server"));
  writeFileSync(join(directory, "trust.pem"), ca.pem);
  const securePort = await freePort();
  const settings = {
    secureClientPort: securePort,
    secureClientPortAddress: "127.0.0.1",
    serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
    "ssl.keyStore.location": join(directory, "key.pem"),
    "ssl.trustStore.location": join(directory, "trust.pem"),
    "ssl.protocol": PROTOCOL,
    "ssl.enabledProtocols": PROTOCOL,
    "ssl.ciphersuites": CIPHER_SUITE,
  };
  const subject = await context.startPrepared(name, { servers: 1, settings });
  await context.load.run({ kind: "secure", port: securePort, ...stores });
  await subject.settle();
  return { subject, securePort, stores, [Symbol.asyncDispose]: () => subject[Symbol.asyncDispose]() };
}
