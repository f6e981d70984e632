import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { installCached } from "../../scripts/install-cached.mjs";
import { secureServer, testCa } from "../support/security/secure-server.ts";
import { badKeyStores, TestCa } from "../support/security/test-ca.ts";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { platform, arch } = process;
const SUFFIX = platform === "win32" ? ".exe" : "";

/** The vendors' official packages, which contain the executables. */
const RUNTIMES = {
  Bun: {
    name: `@oven/bun-${platform === "win32" ? "windows" : platform}-${arch === "arm64" ? "aarch64" : arch}`,
    version: "1.5.0",
    command: [`bin/bun${SUFFIX}`, "--no-install"],
  },
  Deno: {
    name: `@deno/${platform}-${arch}${platform === "linux" ? "-glibc" : ""}`,
    version: "2.9.6",
    command: [`deno${SUFFIX}`, "run", "--allow-all", "--node-modules-dir=manual"],
  },
};

let project: Project;

beforeAll(async () => {
  project = await Project.create();
  await project.install(inject("place").tarball);
  await project.copy(join(import.meta.dirname, "programs/runtimes.mjs"), "runtimes.mjs");
  await project.write("ca.pem", testCa.pem);
  await project.write("client.pem", testCa.issue("client"));
  await project.write("other-ca.pem", new TestCa("Other CA").pem);
});
afterAll(() => project.remove());

test.each(Object.entries(RUNTIMES))(
  "the client, TLS, recipes and test servers work on %s",
  async (runtime, { name, version, command }) => {
    const [executable, ...args] = command;
    const directory = join(installCached(runtime.toLowerCase(), { [name]: version }), "node_modules", name);
    const { plain, secure } = await secureServer();
    const bad = badKeyStores(testCa);
    await project.write("crl.pem", testCa.revocationList([bad.revoked.pem]));
    const invalid = await Promise.all(
      Object.values(bad).map(
        async ({ pem }) => (await secureServer({}, { "ssl.keyStore.location": pem })).secure,
      ),
    );
    const program = [...args, "runtimes.mjs", plain, secure, ...invalid];
    const output = await run(join(directory, executable!), program, {
      cwd: project.directory,
      env: { DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" },
    });
    expect(output).toBe("/plain\n/tls\n/server\n/ensemble\n");
  },
);
