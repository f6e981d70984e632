import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { loadConfig } from "../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../src/server/start-server.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { freeBasePort } from "../support/free-port.ts";
import { RELEASES } from "../support/release/releases.ts";
import { bundle } from "../support/repository/bundle.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";
import { until } from "../support/until.ts";
import { extract } from "./support/released-tests.ts";

// The release's own code writes the folders, because a recording would hold private keys and expiring certificates.
it.each(RELEASES.filter(({ hasFeatureFiles }) => hasFeatureFiles))(
  "the folders of $commit's init serve, renew their certificates and accept a new host",
  async ({ commit }) => {
    const root = temporaryDirectory("release");
    onTestFinished(() => rmSync(root, { recursive: true }));
    extract(commit, ["src"], root);
    await bundle([join(root, "src/cli/main.ts")], root);
    const directory = join(root, "ensemble");
    const offsets = [0, 1, 2, 3, 4];
    const port = await freeBasePort(offsets);
    const ports = offsets.map((offset) => port + offset).join();
    execFileSync(process.execPath, [
      join(root, "main.mjs"),
      "init",
      "127.0.0.1",
      "--dir",
      directory,
      "--ports",
      ports,
    ]);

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

    await start("127.0.0.1");
    await asAdmin("create", "/kept", "text");
    await asAdmin("certs", "renew", "admin", "--dir", join(directory, "certs"));
    await asAdmin("init", "--add", "127.0.0.2", "--dir", directory);
    await start("127.0.0.2");
    expect(await asAdmin("get", "/kept", "--server", `127.0.0.2:${port}`)).toContain("text");
  },
);
