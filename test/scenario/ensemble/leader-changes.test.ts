import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { type Client, connect, parseAcl } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { freePort } from "../../support/free-port.ts";
import { testCa, tlsAs } from "../../support/security/secure-server.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { until } from "../../support/until.ts";

/** The limits are generous so that a busy machine does not affect the result. */
const CONFIG = { "leaderChange.holdTime": "20s", maxSessionTimeout: "60000", syncLimit: "40" };
const SESSION = { sessionTimeoutMs: 60_000 };
const DEADLINE_MS = 30_000;
const WINDOW = 10;

/** Pipelines conditional writes with reads between them, and records everything that the client observes. */
class Load {
  readonly states: string[] = [];
  writes = 0;
  readonly #client: Client;
  readonly #path: string;
  readonly #running: Promise<void>;
  #isStopped = false;

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
    client.on("state", (state) => this.states.push(state));
    this.#running = this.#run();
    // `stop` reports the failure.
    this.#running.catch(() => undefined);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #run(): Promise<void> {
    await this.#client.create(this.#path, { mode: "ephemeral" });
    while (!this.#isStopped) {
      let hasFired = false;
      const watch = (): void => void (hasFired = true);
      await this.#client.get(this.#path, { watch });
      const versions = Array.from({ length: WINDOW }, (_, at) => this.writes + at);
      const seen = versions.flatMap((version) => [
        this.#client.set(this.#path, "", { version }).then((stat) => stat.version),
        this.#client.get(this.#path).then(({ stat }) => stat.version),
      ]);
      expect(await Promise.all(seen)).toEqual(versions.flatMap((version) => [version + 1, version + 1]));
      expect(hasFired).toBe(true);
      this.writes += WINDOW;
    }
  }
}

it("clients of the other servers notice neither SIGKILL nor SIGTERM of the leader", {
  timeout: 120_000,
}, async () => {
  const members = ["menagerie", "menagerie", "menagerie"] as const;
  await using ensemble = await EnsembleProcesses.start({
    members,
    config: CONFIG,
  });
  for (const end of ["kill", "stop"] as const) {
    const leader = await ensemble.leader();
    const others = ensemble.members.filter((member) => member !== leader);
    const clients = await Promise.all(others.map(({ address }) => connect(address, SESSION)));
    const loads = clients.map((client, at) => new Load(client, `/${end}-${at}`));
    await until("the load runs", () => loads.every(({ writes }) => writes > 0), DEADLINE_MS);
    await leader[end]();
    await ensemble.leaderOtherThan(leader.sid);
    const before = loads.map(({ writes }) => writes);
    const hasGoneOn = () => loads.every(({ writes }, at) => writes > before[at]! + WINDOW);
    await until("the load goes on", hasGoneOn, DEADLINE_MS).finally(() =>
      Promise.all(loads.map((load) => load.stop())),
    );
    expect(loads.flatMap(({ states }) => states)).toEqual([]);
    await Promise.all(clients.map((client) => client.close()));
    if (end === "kill") await ensemble.startAll();
  }
});

it("feed readers, HTTP requests and new clients wait for the next leader", { timeout: 60_000 }, async () => {
  const ensemble = await InProcessEnsemble.create(3, CONFIG);
  onTestFinished(() => ensemble.end());
  const adminPort = await freePort();
  const metricsPort = await freePort();
  const settings = {
    "admin.enableServer": "true",
    "admin.trustLocalCallers": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": String(adminPort),
    "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
    "metricsProvider.httpHost": "127.0.0.1",
    "metricsProvider.httpPort": String(metricsPort),
  };
  await Promise.all([ensemble.startWith(1, {}, settings), ensemble.start(2)]);
  await ensemble.until("server 1 follows", () => ensemble.roles()[1] === "follower");
  const admin = `http://127.0.0.1:${adminPort}`;
  const address = `127.0.0.1:${ensemble.member(1).clientPort}`;
  const statusOf = async (path: string, init?: RequestInit) => (await fetch(admin + path, init)).status;
  const put = (data: string) => statusOf("/v1/znodes/n", { method: "PUT", body: JSON.stringify({ data }) });
  await until("the HTTP API serves", async () => (await put("before")) < 300, DEADLINE_MS);
  const stream = (await fetch(`${admin}/v1/watch?path=/n`)).body!.pipeThrough(new TextDecoderStream());
  const events = stream.getReader();
  onTestFinished(() => events.cancel());

  await ensemble.stop(2);
  await until("server 1 has no leader", async () => (await statusOf("/health/ready")) === 503, DEADLINE_MS);
  expect(await statusOf("/health/live")).toBe(200);
  const written = put("during");
  const connected = connect(address, SESSION);
  await ensemble.start(2);

  expect(await written).toBe(200);
  await (await connected).close();
  for (let text = ""; !text.includes("dataChanged");) {
    const { value, done } = await events.read();
    expect(done, text).toBe(false);
    text += value;
  }
  const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  expect(metrics).toMatch(/^menagerie_hold_kept_connections_total [1-9]/m);
});

it("a TLS client keeps its connection and the identity of its certificate", { timeout: 60_000 }, async () => {
  const ensemble = await InProcessEnsemble.create(3, CONFIG);
  onTestFinished(() => ensemble.end());
  const store = (name: string, pem: string): string => {
    const path = join(ensemble.member(1).dataDir, name);
    writeFileSync(path, pem);
    return path;
  };
  const settings = {
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": store("key.pem", testCa.issue("server")),
    "ssl.trustStore.location": store("ca.pem", testCa.pem),
  };
  await Promise.all([ensemble.startWith(1, {}, settings), ensemble.startWith(2, {}, settings)]);
  await ensemble.until("server 1 follows", () => ensemble.roles()[1] === "follower");
  const address = `127.0.0.1:${ensemble.server(1).secureClientPort}`;
  const options = { ...SESSION, tls: tlsAs(testCa.issue("ann", { use: "client" })) };
  await using client = await connect(address, options);
  await client.create("/own", { acl: parseAcl("x509:CN=ann:cdrwa") });
  const states: string[] = [];
  client.on("state", (state) => states.push(state));

  await ensemble.stop(2);
  await ensemble.until("server 1 has no leader", () => ensemble.roles()[1] === "looking");
  const written = client.set("/own", "during");
  const connected = connect(address, options);
  await ensemble.startWith(2, {}, settings);

  expect((await written).version).toBe(1);
  await using late = await connected;
  expect((await late.get("/own")).stat.version).toBe(1);
  expect(states).toEqual([]);
});
