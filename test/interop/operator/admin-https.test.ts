import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, parseAcl } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { type ServerKind, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import { SUBJECT } from "../support/suite.ts";

const issuer = new TestCa();
const operator = (name: string) => issuer.issue(name, { use: "client", hosts: [] });

async function start(kind: ServerKind, keys: Record<string, string | boolean>) {
  const directory = mkdtempSync(join(tmpdir(), "admin-https-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const config = { ...keys, "admin.enableServer": true, "admin.serverAddress": "127.0.0.1" };
  for (const [store, pem] of Object.entries({
    keyStore: issuer.issue("server"),
    trustStore: issuer.pem,
  })) {
    const file = join(directory, `${store}.pem`);
    writeFileSync(file, pem);
    // Apache's x509 provider checks the caller's certificate again, against the stores of the client port.
    Object.assign(config, { [`ssl.quorum.${store}.location`]: file, [`ssl.${store}.location`]: file });
  }
  const port = await freePort();
  const subject = await startServerProcess(kind, { config: { ...config, "admin.serverPort": port } });
  onTestFinished(() => subject.dispose());
  const https = async (command: string, pem?: string) => {
    const options = {
      ca: issuer.pem,
      key: pem,
      cert: pem,
      headers: { Authorization: "x509" },
      agent: false,
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(`https://127.0.0.1:${port}/commands/${command}`, options, resolve).on("error", reject);
    });
    return {
      status: response.statusCode,
      hsts: response.headers["strict-transport-security"],
      ...JSON.parse(await text(response)),
    };
  };
  await until("the AdminServer answers", () => https("ruok", operator("ann")), 60_000);
  return { subject, https, http: () => fetch(`http://127.0.0.1:${port}/commands/ruok`) };
}

describe.each<ServerKind>([SUBJECT, ...inFullTier("apache-3.9")])("the same zoo.cfg on %s", (kind) => {
  const hsts = "max-age=86400; includeSubDomains";

  test("admin.portUnification", async () => {
    const { http, https } = await start(kind, { "admin.portUnification": true });
    expect(await (await http()).json()).toEqual({ command: "ruok", error: null });
    expect(await https("ruok")).toEqual({ status: 200, hsts, command: "ruok", error: null });
  });

  test("admin.forceHttps and admin.needClientAuth, with authorisation by x509", async () => {
    const { subject, http, https } = await start(kind, {
      "admin.forceHttps": true,
      "admin.needClientAuth": true,
      "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
    });
    await expect(http()).rejects.toThrow();
    await expect(https("ruok")).rejects.toThrow();
    await expect(https("ruok", new TestCa("Other").issue("ann"))).rejects.toThrow();
    const zk = await connect(`127.0.0.1:${subject.port}`);
    await zk.setAcl("/", parseAcl("x509:CN=ann:cdrwa"));
    await zk.close();
    const command = "snapshot?streaming=false";
    expect(await https(command, operator("bob"))).toMatchObject({ status: 403, error: "Not authorized" });
    expect(await https(command, operator("ann"))).toEqual({
      status: 200,
      hsts,
      command: "snapshot",
      error: null,
    });
  });
});
