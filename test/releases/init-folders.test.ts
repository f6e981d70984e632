import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { loadConfig } from "../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../src/server/start-server.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { freeBasePort } from "../support/free-port.ts";
import { releasedCommand } from "../support/release/released-code.ts";
import { RELEASES } from "../support/release/releases.ts";
import { firstFailure } from "../support/security/secure-server.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";

// The release's own code writes the folders, because a recording would hold private keys and expiring certificates.
it.each(RELEASES.filter(({ hasFeatureFiles }) => hasFeatureFiles))(
  "the folders of $commit's init serve, renew their certificates and accept a new host",
  async ({ commit, hasRevocationLists }) => {
    const root = temporaryDirectory("release");
    onTestFinished(() => rmSync(root, { recursive: true }));
    const command = await releasedCommand(commit);
    const directory = join(root, "ensemble");
    const offsets = [0, 1, 2, 3, 4];
    const port = await freeBasePort(offsets);
    const ports = offsets.map((offset) => port + offset).join();
    const runRelease = (...args: string[]): Buffer =>
      execFileSync(process.execPath, [command, ...args, "--dir", directory]);
    runRelease("init", "127.0.0.1", "--ports", ports);
    if (hasRevocationLists) for (const verb of ["client", "revoke"]) runRelease("certs", verb, "billing");

    const exported = readFileSync(join(directory, "admin.env"), "utf8").matchAll(/^export (\w+)=(.*)$/gm);
    const variables = Object.fromEntries([...exported].map((match) => match.slice(1)));
    async function asAdmin(...args: string[]): Promise<string> {
      const { code, out, err } = await runMenagerie(args, { variables });
      expect(code, out + err).toBe(0);
      return out;
    }
    async function start(host: string): Promise<void> {
      const server = await startServer(loadConfig(join(directory, host, "zoo.cfg")), { log: SILENT_LOG });
      onTestFinished(() => server.close());
      await until(`${host} serves`, () => server.view.isServing(), 40_000);
    }
    async function expectRevoked(host: string, client: string): Promise<void> {
      const read = (name: string): Buffer => readFileSync(join(directory, "certs", client, name));
      const tls = { ca: read("truststore.pem"), keyStore: read("keystore.pem") };
      expect(await firstFailure(`${host}:${port}`, tls)).toContain("has been revoked");
    }

    await start("127.0.0.1");
    if (hasRevocationLists) {
      await expectRevoked("127.0.0.1", "billing");
      for (const verb of ["client", "revoke"]) await asAdmin("certs", verb, "shop", "--dir", directory);
    }
    await asAdmin("create", "/kept", "text");
    await asAdmin("certs", "renew", "admin", "--dir", join(directory, "certs"));
    await asAdmin("init", "--add", "127.0.0.2", "--dir", directory);
    await start("127.0.0.2");
    expect(await asAdmin("get", "/kept", "--server", `127.0.0.2:${port}`)).toContain("text");
    if (hasRevocationLists)
      for (const client of ["billing", "shop"]) await expectRevoked("127.0.0.2", client);
  },
);
