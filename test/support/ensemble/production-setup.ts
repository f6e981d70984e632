import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Client, connect } from "../../../src/client/index.ts";
import { NO_EXTRA_CAS } from "../environment.ts";
import { freeBasePort } from "../free-port.ts";
import { REPOSITORY } from "../repository/root.ts";
import { ProxyProcess } from "../servers/proxy-process.ts";
import { ServerProcess } from "../servers/server-process.ts";

const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const PORT_OFFSETS = [0, 1, 2, 3, 4];
const DEADLINE_MS = 120_000;

/** The unchanged output of `menagerie init` for loopback addresses, and what an installation runs beside it. */
export class ProductionSetup {
  readonly directory: string;
  readonly port: number;
  readonly adminPort: number;
  readonly metricsPort: number;
  readonly members: ServerProcess[] = [];
  /** The variables of admin.env. */
  readonly variables: Record<string, string> = {};
  checkout: string;
  /** Gives its clients the certificate `app`. */
  proxy!: ProxyProcess;
  /** Has the certificate `app`, and can move its session. */
  client!: Client;

  private constructor(directory: string, port: number, checkout: string) {
    this.checkout = checkout;
    this.directory = directory;
    this.port = port;
    this.adminPort = port + 3;
    this.metricsPort = port + 4;
  }

  /** @param checkout whose `menagerie` runs the commands, until {@link checkout} is changed */
  static async write(
    directory: string,
    hosts: readonly string[] = HOSTS,
    checkout = REPOSITORY,
  ): Promise<ProductionSetup> {
    const port = await freeBasePort(PORT_OFFSETS);
    const setup = new ProductionSetup(directory, port, checkout);
    await setup.#init(hosts, "--ports", PORT_OFFSETS.map((offset) => port + offset).join());
    return setup;
  }

  /** Writes the folder of another host with `init --add`. Its server is neither started nor added to the ensemble. */
  async add(host: string): Promise<ServerProcess> {
    await this.#init([host], "--add");
    return this.members.at(-1)!;
  }

  async #init(hosts: readonly string[], ...flags: string[]): Promise<void> {
    const { directory, port } = this;
    await this.asAdmin("init", ...hosts, "--dir", directory, ...flags);
    for (const [, name, value] of readFileSync(join(directory, "admin.env"), "utf8").matchAll(
      /^export (\w+)=(.*)$/gm,
    ))
      this.variables[name!] = value!;
    for (const host of hosts) {
      const dataDir = join(directory, host);
      const sid = Number(readFileSync(join(dataDir, "myid"), "utf8"));
      const line = {
        sid,
        role: "participant",
        host,
        client: port,
        quorum: port + 1,
        election: port + 2,
      } as const;
      const options = { line, host, directory: dataDir, dataDir, tls: this.pemOf("admin") };
      this.members.push(new ServerProcess("menagerie", options, port));
    }
  }

  /** Runs `menagerie` after `. admin.env`, and resolves with its output. Rejects if the command fails. */
  async asAdmin(...args: string[]): Promise<string> {
    const env = { ...process.env, ...NO_EXTRA_CAS, HOME: this.directory, ...this.variables };
    const program = join(this.checkout, "dist/bin/menagerie.js");
    return (await promisify(execFile)(process.execPath, [program, ...args], { env, timeout: DEADLINE_MS }))
      .stdout;
  }

  /** The PEM texts of a client's certificate. */
  pemOf(name: string): { ca: string; cert: string; key: string } {
    const read = (file: string): string => readFileSync(join(this.directory, "certs", name, file), "utf8");
    return { ca: read("truststore.pem"), cert: read("keystore.pem"), key: read("keystore.pem") };
  }

  /** Adds a rule that selects no client of a test, and starts the proxy and the client. */
  async startClients(): Promise<void> {
    const servers = this.variables.MENAGERIE_SERVER!;
    const certs = join(this.directory, "certs");
    await this.asAdmin("certs", "client", "app", "--dir", certs);
    await this.asAdmin("rule", "add", "identity", "x509:CN=batch", "requests=100");
    this.proxy = await ProxyProcess.start(
      servers,
      "--ca",
      join(certs, "app/truststore.pem"),
      "--cert",
      join(certs, "app/keystore.pem"),
    );
    this.client = await connect(servers, { tls: this.pemOf("app"), connectDeadlineMs: DEADLINE_MS });
  }

  /** Also allowed if {@link startClients} has not run, or has failed. */
  async stopClients(): Promise<void> {
    await this.client?.close({ session: "keep" });
    await this.proxy?.end("SIGKILL");
  }
}
