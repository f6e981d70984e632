import { type ChildProcess, execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, connect, OPEN_ACL, op } from "../../src/client/index.ts";
import { ProductionSetup } from "../../test/support/ensemble/production-setup.ts";
import { freePort } from "../../test/support/free-port.ts";
import { spawnChild } from "../../test/support/processes/spawn-child.ts";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import { ProxyProcess } from "../../test/support/servers/proxy-process.ts";
import type { ConfigEntries, ServerProcess } from "../../test/support/servers/server-process.ts";
import { until } from "../../test/support/until.ts";
import type { DrilledProduct } from "../drills/products.ts";
import { configureForApache } from "../drills/site/init-files.ts";
import { saveText } from "../reports/files.ts";
import { TREE_BYTES_MAX } from "./bulk-churn.ts";

/** What docs/guides/install.md asks for, with the 16 MB of data that the soak keeps at most. */
export const DISK_BYTES = 1e9 + 5 * 16e6;
export const BACKUPS_KEPT = 2;
export const CACHED_VALUES = 1800;
export const DEADLINE_MS = 90_000;
const HOSTS_MAX = 8;
const YEAR_MS = 365 * 86_400_000;
const HTTP_SETTING = /^(admin\.enableServer|metricsProvider\.[\w.]+)=(.*)$/gm;
const HERE = join(REPOSITORY, "reliability/soak");

/** The intervals and counts that make a month pass in seconds. All other settings are those of `init`. */
const ACCELERATED = {
  "autopurge.purgeInterval": "5s",
  "backup.interval": "10s",
  "backup.fullInterval": "20s",
  "backup.keep": BACKUPS_KEPT,
  snapCount: 4000,
  treeMemoryLimit: TREE_BYTES_MAX,
};
const PROPERTIES = {
  "zookeeper.extendedTypesEnabled": "true",
  "zookeeper.enforceQuota": "true",
  "znode.container.checkIntervalMs": "2000",
};

/** The ensemble from `init` on the documented disks, with the programs that run beside it. It needs a mount namespace. */
export class Installation {
  readonly directory = mkdtempSync(join(tmpdir(), "soak-"));
  readonly probes = join(this.directory, "probes");
  readonly programs = new Map<string, ChildProcess>();
  setup!: ProductionSetup;
  proxy!: ProxyProcess;
  servicePort = 0;
  /** When the first certificates of all servers and clients expire. */
  expiryMs = 0;
  /** Called once a removed host is no longer among the members. */
  onHostRemoved: () => void = () => {};
  readonly #removed: ServerProcess[] = [];
  #settings: ConfigEntries = {};
  #product: DrilledProduct = { kind: "menagerie" };
  /** The settings of each member that Apache cannot use. */
  readonly #httpSettings = new Map<ServerProcess, ConfigEntries>();
  #programOf: (member: ServerProcess) => string | undefined = () => undefined;

  get backups(): string {
    return join(this.setup.directory, "backups");
  }

  /** A connect string that also has the hosts that will be added. */
  get allAddresses(): string {
    return Array.from({ length: HOSTS_MAX }, (_, at) => `${hostOf(at + 1)}:${this.setup.port}`).join();
  }

  get members(): readonly ServerProcess[] {
    return this.setup.members;
  }

  /** The only member that is ever restarted, so that the others show what accumulates. */
  get restarted(): ServerProcess {
    return this.members[2]!;
  }

  /** @param validMs what is left of the certificates' year */
  async start(validMs: number): Promise<void> {
    mkdirSync(this.probes);
    const clock = `const now=Date.now;Date.now=()=>now()-${YEAR_MS - validMs}`;
    process.env.NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(clock)}`;
    await this.#initialise(REPOSITORY);
    this.expiryMs = Date.now() + validMs;
    Object.assign(process.env, {
      NODE_OPTIONS: `--require=${JSON.stringify(join(HERE, "probe.cjs"))}`,
      SOAK_PROBES: this.probes,
    });
    this.#settings = ACCELERATED;
    this.#programOf = (member) => (member === this.restarted ? join(HERE, "short-epochs.mjs") : undefined);
    await this.#startEnsemble();
    await this.limitBatchClient();
    await this.#startPrograms();
  }

  /** Installs a product with the intervals of `init`, and starts no program but the proxy. */
  async startForMaintenance(product: DrilledProduct): Promise<void> {
    await this.#initialise(product.checkout ?? REPOSITORY);
    this.#product = product;
    this.#programOf = () => join(this.#product.checkout ?? REPOSITORY, "dist/bin/zk-server.js");
    await this.#startEnsemble();
  }

  /** From now on, every server that starts is of this product. As the guide says, the commands are never rolled back. */
  use(product: DrilledProduct): void {
    this.#product = product;
    this.setup.checkout = REPOSITORY;
  }

  launch(member: ServerProcess): void {
    member.become(this.#product.kind);
    if (this.#product.kind === "menagerie") member.configure(this.#httpSettings.get(member)!);
    else configureForApache(member);
    const program = this.#programOf(member);
    member.launch({ systemProperties: PROPERTIES, ...(program && { program }) });
  }

  /** Starts the server of a new host, and returns it with the address that `member add` takes. */
  async addHost(): Promise<{ member: ServerProcess; address: string }> {
    const member = await this.setup.add(hostOf(this.members.length + this.#removed.length + 1));
    const line = new RegExp(`^server\\.${member.sid}=(.*)$`, "m").exec(
      readFileSync(member.configFile, "utf8"),
    )!;
    this.#install(member);
    this.#listServers();
    return { member, address: line[1]! };
  }

  async removeHost(member: ServerProcess): Promise<void> {
    await member.stop();
    this.#removed.push(...this.setup.members.splice(this.members.indexOf(member), 1));
    this.#listServers();
    this.onHostRemoved();
  }

  async untilServing(): Promise<void> {
    const serves = async (member: ServerProcess) => (await member.serverMode(1000)) !== "none";
    const allServe = async () => (await Promise.all(this.members.map(serves))).every(Boolean);
    await until("all members serve", allServe, DEADLINE_MS);
  }

  connect(member: ServerProcess, name = "app", options = {}): Promise<Client> {
    const tls = this.setup.pemOf(name);
    return connect(member.address, { tls, connectDeadlineMs: DEADLINE_MS, ...options });
  }

  async limitBatchClient(): Promise<void> {
    await this.setup.asAdmin("rule", "add", "identity", "x509:CN=batch", "requests=100");
  }

  async renewCertificates(): Promise<void> {
    await this.setup.asAdmin("certs", "renew", "--dir", this.setup.directory);
    for (const { tls } of this.members) Object.assign(tls!, this.setup.pemOf("admin"));
  }

  /** What a program has printed. */
  outputOf(name: string): string {
    return readFileSync(join(this.directory, `${name}.log`), "utf8");
  }

  saveLogs(folder: string, prefix = ""): void {
    for (const member of this.#everyServer)
      saveText(folder, `${prefix}server-${member.sid}.log`, member.log());
    for (const name of this.programs.keys()) saveText(folder, `${prefix}${name}.log`, this.outputOf(name));
    saveText(folder, `${prefix}proxy.log`, this.proxy?.log ?? "");
  }

  async dispose(): Promise<void> {
    for (const program of this.programs.values()) program.kill("SIGKILL");
    await this.proxy?.end("SIGKILL");
    for (const member of this.#everyServer) {
      await member.kill();
      execFileSync("sh", ["-c", 'umount -l "$0" || true', member.dataDir]);
    }
    rmSync(this.directory, { recursive: true, force: true });
    delete process.env.NODE_OPTIONS;
  }

  get #everyServer(): ServerProcess[] {
    return [...(this.setup?.members ?? []), ...this.#removed];
  }

  async #initialise(checkout: string): Promise<void> {
    this.setup = await ProductionSetup.write(
      join(this.directory, "ensemble"),
      [1, 2, 3].map(hostOf),
      checkout,
    );
    await this.setup.asAdmin("certs", "client", "app", "--dir", join(this.setup.directory, "certs"));
  }

  async #startEnsemble(): Promise<void> {
    for (const member of this.members) this.#install(member);
    await this.untilServing();
    await this.#createZnodes();
    this.proxy = await ProxyProcess.start(this.setup.variables.MENAGERIE_SERVER!, ...this.#tlsFlags);
  }

  #install(member: ServerProcess): void {
    member.configure(this.#settings);
    const lines = readFileSync(member.configFile, "utf8").matchAll(HTTP_SETTING);
    this.#httpSettings.set(member, Object.fromEntries([...lines].map(([, key, value]) => [key, value])));
    mountDisk(member.dataDir);
    this.launch(member);
  }

  #listServers(): void {
    this.setup.variables.MENAGERIE_SERVER = this.members.map(({ address }) => address).join();
  }

  get #tlsFlags(): string[] {
    const certs = join(this.setup.directory, "certs/app");
    return ["--ca", join(certs, "truststore.pem"), "--cert", join(certs, "keystore.pem")];
  }

  async #createZnodes(): Promise<void> {
    await using admin = await this.connect(this.members[0]!, "admin");
    const folders = [
      "/soak",
      "/bulk",
      "/shop",
      "/app",
      "/app/values",
      "/app/files",
      "/app/large",
      "/app/hot",
    ];
    const values = Array.from({ length: CACHED_VALUES }, (_, at) => `/app/values/${at}`);
    await admin.multi([
      ...folders.map((path) => op.create(path, { acl: OPEN_ACL })),
      ...values.map((path) => op.create(path, { data: "a".repeat(100) })),
      op.create("/shop/config", { data: "{}" }),
    ]);
  }

  startExport(servers: string): void {
    const command = [process.execPath, join(REPOSITORY, "dist/bin/menagerie.js"), "export", "/app/files"];
    this.run("export", [...command, "--dir", "files", "--watch", "--server", servers, ...this.#tlsFlags]);
  }

  async #startPrograms(): Promise<void> {
    const certs = join(this.setup.directory, "certs/app");
    // The export knows only the member that restarts, so that it must reconnect with a renewed certificate.
    this.startExport(this.restarted.address);
    this.run("cache", [process.execPath, join(HERE, "cache-program.mjs"), this.members[1]!.address, certs]);
    this.servicePort = await freePort();
    const env = { ZOOKEEPER: this.proxy.address, PORT: String(this.servicePort), SCHEDULE: "*/2 * * * * *" };
    this.run("service", [process.execPath, await buildService()], env);
    await until("the cache has started", () => this.outputOf("cache").includes("started"), DEADLINE_MS);
  }

  run(name: string, command: readonly string[], env: Record<string, string> = {}): void {
    const output = openSync(join(this.directory, `${name}.log`), "a");
    const stdio = ["ignore" as const, output, output];
    this.programs.set(name, spawnChild(command, { cwd: this.directory, env, stdio }));
  }
}

function hostOf(number: number): string {
  return `127.0.0.${number}`;
}

function mountDisk(directory: string): void {
  cpSync(directory, `${directory}.copy`, { recursive: true });
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${DISK_BYTES},mode=700`, "disk", directory]);
  cpSync(`${directory}.copy`, directory, { recursive: true });
  rmSync(`${directory}.copy`, { recursive: true });
}

/** The result is inside the repository, where the name `menagerie` means the last build. */
async function buildService(): Promise<string> {
  const outfile = join(REPOSITORY, ".cache/reliability/soak-service.mjs");
  await createRequire(join(REPOSITORY, "package.json"))("esbuild").build({
    entryPoints: [join(REPOSITORY, "examples/fastify-service/server.ts")],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    tsconfigRaw: {},
  });
  return outfile;
}
