import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { NO_EXTRA_CAS } from "../../support/environment.ts";
import { freeBasePort } from "../../support/free-port.ts";
import { searchForSecrets } from "../../support/security/secret-search.ts";
import { USES_PROXY } from "../../support/servers/proxy-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { type Kdc, startKdc } from "../support/kdc.ts";
import { PROGRAMS, peers, REPOSITORY } from "../support/peers.ts";

/** The tests mostly wait, so they run in this many parallel shards, each with its own servers. */
const SHARDS = 3;
const PYTEST =
  "-m pytest -q -ra --disable-warnings -p kazoo_servers -p no:cacheprovider --timeout=120 --tb=short --show-capture=no";

let kdc: Kdc;

beforeAll(async () => {
  // kazoo's tests expect these names.
  kdc = await startKdc({ realm: "KAZOOTEST.ORG" });
  renameSync(kdc.keytab("zookeeper/127.0.0.1"), join(kdc.directory, "server.keytab"));
  renameSync(kdc.keytab("client"), join(kdc.directory, "client.keytab"));
});

afterAll(() => kdc.stop());

/** Runs one shard of the tests and returns pytest's report. */
async function runShard(servers: number, shard: number): Promise<{ code: number | null; report: string }> {
  const { pythonPath } = peers();
  // kazoo's harness derives its servers' ports from one base port.
  const firstPort = await freeBasePort(Array.from({ length: 30 }, (_, offset) => offset));
  const logs = mkdtempSync(join(tmpdir(), "interop-kazoo-"));
  const child = spawn("python3", [...PYTEST.split(" "), join(pythonPath, "kazoo/tests")], {
    cwd: logs,
    env: {
      ...process.env,
      ...NO_EXTRA_CAS,
      ...kdc.env,
      KRB5_TEST_ENV: kdc.directory,
      KRB5CCNAME: join(logs, "tickets"),
      TMPDIR: logs,
      PYTHONPATH: [pythonPath, `${pythonPath}-tests`, join(PROGRAMS, "python")].join(":"),
      PYTHONDONTWRITEBYTECODE: "1",
      ZOOKEEPER_CLUSTER_SIZE: String(servers),
      KAZOO_SERVER: process.env.INTEROP_SERVER ?? join(REPOSITORY, "dist/bin/zk-server.js"),
      KAZOO_LOGS: logs,
      KAZOO_SHARD: `${shard}/${SHARDS}`,
      KAZOO_PORTS: String(firstPort),
    },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
  for (const name of readdirSync(logs).filter((file) => file.endsWith(".log")))
    searchForSecrets("the log of a server", readFileSync(join(logs, name)));
  if (child.exitCode === 0 && process.env.INTEROP_KEEP === undefined)
    rmSync(logs, { recursive: true, force: true });
  return { code: child.exitCode, report: `${logs}\n${errors.slice(-400)}\n${output.slice(-8000)}` };
}

test.concurrent.each([...inFullTier({ servers: 1, count: 393 }), { servers: 3, count: 400 }])(
  "kazoo's $count own server tests pass on $servers server(s)",
  async ({ servers, count }) => {
    const runs = await Promise.all(Array.from({ length: SHARDS }, (_, shard) => runShard(servers, shard)));
    const reports = runs.map(({ report }) => report).join("\n");
    expect(
      runs.map(({ code }) => code),
      reports,
    ).toEqual(runs.map(() => 0));
    // A test that kazoo skips, for a missing package or KDC, is missing from this sum.
    const passed = runs.reduce((sum, { report }) => sum + Number(/(\d+) passed/.exec(report)?.[1]), 0);
    // kazoo_servers.py lists the tests that assert a disconnect.
    const listed = USES_PROXY ? [...reports.matchAll(/^XFAIL /gm)].length : 0;

    expect(passed + listed, reports).toBe(count);
  },
  600_000,
);
