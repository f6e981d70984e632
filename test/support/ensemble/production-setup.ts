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
const PROGRAM = join(REPOSITORY, "dist/bin/menagerie.js");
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
  /** Gives its clients the certificate `app`. */
  proxy!: ProxyProcess;
  /** Has the certificate `app`, and can move its session. */
  client!: Client;

  private constructor(directory: string, port: number) {
    this.directory = directory;
    this.port = port;
    this.adminPort = port + 3;
    this.metricsPort = port + 4;
  }

  static async write(directory: string, hosts: readonly string[] = HOSTS): Promise<ProductionSetup> {
    const port = await freeBasePort(PORT_OFFSETS);
    const setup = new ProductionSetup(directory, port);
    await setup.asAdmin(
      "init",
      ...hosts,
      "--dir",
      directory,
      "--ports",
      PORT_OFFSETS.map((offset) => port + offset).join(),
    );
    for (const [, name, value] of readFileSync(join(directory, "admin.env"), "utf8").matchAll(
      /^export (\w+)=(.*)$/gm,
    ))
      setup.variables[name!] = value!;
    for (const [index, host] of hosts.entries()) {
      const line = {
        sid: index + 1,
        role: "participant",
        host,
        client: port,
        quorum: port + 1,
        election: port + 2,
      } as const;
      const dataDir = join(directory, host);
      const options = { line, host, directory: dataDir, dataDir, tls: setup.pemOf("admin") };
      setup.members.push(new ServerProcess("menagerie", options, port));
    }
    return setup;
  }

  /** Runs `menagerie` after `. admin.env`, and resolves with its output. Rejects if the command fails. */
  async asAdmin(...args: string[]): Promise<string> {
    const env = { ...process.env, ...NO_EXTRA_CAS, HOME: this.directory, ...this.variables };
    return (await promisify(execFile)(process.execPath, [PROGRAM, ...args], { env, timeout: DEADLINE_MS }))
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
