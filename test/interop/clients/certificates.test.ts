import { execFile, execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { classPath } from "../../support/servers/apache.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import { type ServerKind, ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { peers, REPOSITORY } from "../support/peers.ts";

const directory = mkdtempSync(join(tmpdir(), "interop-certificates-"));

/** The built `menagerie certs`. */
function certs(...args: string[]): string {
  const program = join(REPOSITORY, "dist/bin/menagerie.js");
  return execFileSync(process.execPath, [program, "certs", ...args], { cwd: directory, encoding: "utf8" });
}

/** The output under a heading, up to the next blank line. */
function printedUnder(heading: RegExp, output: string): string {
  const [, after] = output.split(heading);
  return after!.trimStart().split("\n\n")[0]!;
}

function propertiesOf(lines: string): Record<string, string> {
  const pairs = lines.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return Object.fromEntries(pairs.map((line) => line.split("=") as [string, string]));
}

let forServer: string;
let forClient: string;

beforeAll(() => {
  certs("init");
  forServer = certs("server", "localhost", "127.0.0.1");
  forClient = certs("client", "alice");
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Returns a program's output. The program must succeed. */
async function run(
  command: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<string> {
  const options = { env: { ...process.env, ...env }, cwd: directory, timeout: 60_000 };
  const { stdout, stderr } = await promisify(execFile)(command, args, options);
  return stdout + stderr;
}

describe.each<ServerKind>(["menagerie", ...inFullTier("apache-3.8"), "apache-3.9"])(
  "the printed settings work with %s",
  (kind) => {
    let server: ServerProcess;
    let client: string;

    beforeAll(async () => {
      const port = await freePort();
      server = await startServerProcess(kind, {
        config: { ...propertiesOf(forServer), secureClientPort: port },
      });
      client = forClient.replaceAll("2281", String(port));
    });
    afterAll(() => server?.dispose());

    it("in our client", async () => {
      mkdirSync(join(directory, "node_modules"), { recursive: true });
      rmSync(join(directory, "node_modules/menagerie"), { force: true });
      symlinkSync(REPOSITORY, join(directory, "node_modules/menagerie"));
      const text = `${printedUnder(/^Menagerie.*:$/m, client)}
      console.log(await zk.whoAmI(), (await zk.children("/")).children);
      await zk.close();`;
      writeFileSync(join(directory, "ours.mjs"), text);
      const printed = await run(process.execPath, ["ours.mjs"]);
      expect(printed).toContain("CN=alice");
      expect(printed).toContain("zookeeper");
    });

    it("in Apache's shell, and in ours", async () => {
      const file = join(directory, "client.properties");
      writeFileSync(file, printedUnder(/^Java.*:$/m, client));
      const [, address] = /"(localhost:\d+)"/.exec(client)!;
      const args = ["-server", address!, "-client-configuration", file, "ls", "/"];
      // The newer Apache version supports only TLS 1.3, and the older one only 1.2.
      for (const version of ["apache-3.8", "apache-3.9"] as const) {
        if (kind !== "menagerie" && kind !== version) continue;
        const java = [
          "-XX:TieredStopAtLevel=1",
          "-cp",
          classPath(version),
          "org.apache.zookeeper.ZooKeeperMain",
        ];
        // Another thread prints the first watch event, sometimes in the middle of the listing.
        const output = (await run("java", [...java, ...args])).replace(
          /\s*(WATCHER::|WatchedEvent .*)\s*/g,
          "",
        );
        expect(output).toContain("[zookeeper]");
      }
      const ours = join(REPOSITORY, "dist/bin/zk-cli.cjs");
      expect(await run(process.execPath, [ours, ...args])).toContain("[zookeeper]");
    });

    it("in kazoo", async () => {
      const program = `from kazoo.client import KazooClient
${printedUnder(/^kazoo.*:$/m, client)}
zk.start()
print(zk.get_children("/"))
zk.stop()`;
      expect(await run("python3", ["-c", program], { PYTHONPATH: peers().pythonPath })).toContain(
        "['zookeeper']",
      );
    });

    it("in the C client", async () => {
      const program = `#include <stdio.h>
#include <unistd.h>
#include <zookeeper.h>
static void watcher(zhandle_t *zh, int type, int state, const char *path, void *context) {}
int main(void) {
  zhandle_t *zh = ${printedUnder(/^C, .*:$/m, client)}
  struct String_vector names;
  /* The call waits for the connection. */
  int rc = zoo_get_children(zh, "/", 0, &names);
  printf("%s %s\\n", zerror(rc), rc == ZOK ? names.data[0] : "");
  return zookeeper_close(zh);
}`;
      writeFileSync(join(directory, "client.c"), program);
      const { secureC } = peers();
      const flags = ["-DTHREADED", "-DHAVE_OPENSSL_H", `-I${secureC}/include`, `-I${secureC}/generated`];
      const libraries = [`${secureC}/libzookeeper.a`, "-lssl", "-lcrypto", "-lpthread", "-lm"];
      await run("cc", [...flags, "-o", "client", "client.c", ...libraries]);
      expect(await run("./client", [])).toContain("ok zookeeper");
    });
  },
);

describe("the stores that are not PEM", () => {
  const store = (name: string, format: string) => join(directory, "certs", name, `keystore.${format}`);
  const passwordFile = (name: string) => join(directory, "certs", name, "password");

  it.each(["p12", "jks"])("keytool lists them: %s", async (format) => {
    const args = (path: string) => ["-list", "-keystore", path, "-storepass:file", passwordFile("alice")];
    const own = await run("keytool", args(store("alice", format)));
    expect(own).toMatch(/contains 1 entry\s+alice, .*PrivateKeyEntry/);
    const trusted = await run("keytool", args(store("alice", format).replace("keystore", "truststore")));
    expect(trusted).toMatch(/contains 1 entry\s+authority, .*trustedCertEntry/);
  });

  it("openssl lists them", async () => {
    const args = ["pkcs12", "-info", "-noout", "-passin", `file:${passwordFile("alice")}`, "-in"];
    expect(await run("openssl", [...args, store("alice", "p12")])).toMatch(/AES-256-CBC/);
  });

  it.each<[ServerKind, string]>([
    ["apache-3.8", "p12"],
    ["apache-3.9", "jks"],
    ["menagerie", "p12"],
    ["menagerie", "jks"],
  ])("%s serves with %s, and the password's file", async (kind, format) => {
    const port = await freePort();
    const stores = Object.entries(propertiesOf(forServer)).map(([key, value]) => [
      key,
      value.replace(/pem$/, format),
    ]);
    const config = {
      ...Object.fromEntries(stores),
      secureClientPort: port,
      "ssl.keyStore.passwordPath": passwordFile("localhost"),
      "ssl.trustStore.passwordPath": passwordFile("localhost"),
    };
    const server = await startServerProcess(kind, { config });
    try {
      const [keyStore, trustStore] = ["keystore", "truststore"].map((name) =>
        readFileSync(join(directory, "certs/alice", `${name}.${format}`)),
      );
      const passphrase = readFileSync(passwordFile("alice"), "utf8").trimEnd();
      const tls = {
        keyStore: keyStore!,
        trustStore: trustStore!,
        passphrase,
        trustStorePassphrase: passphrase,
      };
      await using zk = await connect(`localhost:${port}`, { tls });
      expect(await zk.exists("/zookeeper")).not.toBeNull();
    } finally {
      await server.dispose();
    }
  });
});

it("Apache's servers communicate with each other using them", async () => {
  const ports = await Promise.all(Array.from({ length: 9 }, freePort));
  const member = (id: number) => ports.slice(3 * id - 3, 3 * id);
  const list = [1, 2, 3].map((id) => [`server.${id}`, `localhost:${member(id)[0]}:${member(id)[1]}`]);
  const members = [1, 2, 3].map((id) => {
    const folder = join(directory, `member-${id}`);
    mkdirSync(join(folder, "data"), { recursive: true });
    writeFileSync(join(folder, "data/myid"), String(id));
    const config = {
      ...propertiesOf(forServer),
      ...Object.fromEntries(list),
      sslQuorum: true,
      initLimit: 10,
      syncLimit: 5,
    };
    return new ServerProcess(
      "apache-3.9",
      {
        directory: folder,
        dataDir: join(folder, "data"),
        config: { ...config, secureClientPort: 0 },
        readyTimeoutMs: 90_000,
      },
      member(id)[2]!,
    );
  });
  try {
    await Promise.all(members.map((each) => each.start()));
    const modes = await Promise.all(members.map((each) => fourLetterWord(each.port, "srvr")));
    expect(modes.filter((answer) => answer.includes("Mode: follower"))).toHaveLength(2);
    expect(members[0]!.log()).toContain("Creating TLS-only quorum server socket");
  } finally {
    await Promise.all(members.map((each) => each.dispose()));
  }
});
