import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, connect } from "../../../src/client/index.ts";
import { REPOSITORY } from "../../../test/support/repository/root.ts";
import type { ServerProcess } from "../../../test/support/servers/server-process.ts";
import type { DrillServer } from "./drill-server.ts";

const SECURE_PORT = 2281;
/** The drill manages the members and their directories. */
const MANAGED = /^(server\.|member\.|dataDir$|4lw\.)/;

/** Adapts the settings of `init` to Apache, which needs Netty for TLS and runs here without its HTTP servers. */
export function configureForApache(server: ServerProcess): void {
  const serverCnxnFactory = "org.apache.zookeeper.server.NettyServerCnxnFactory";
  server.configure({ serverCnxnFactory, "admin.enableServer": false }, /^metricsProvider\./);
}

/** The output of `menagerie init` for the machines of a drill. Apache gets the same certificates. */
export class InitFiles {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = join(directory, "ensemble");
  }

  /** Issues the certificates of these servers, and configures them. */
  add(servers: readonly DrillServer[]): void {
    const options = existsSync(this.#directory)
      ? ["--add"]
      : ["--backup-to", join(this.#directory, "backups")];
    const args = ["init", ...servers.map(({ host }) => host), "--dir", this.#directory, ...options];
    execFileSync(process.execPath, [join(REPOSITORY, "dist/bin/menagerie.js"), ...args]);
    for (const server of servers) this.configure(server);
  }

  /** Applies the settings for the server's current product. */
  configure(server: DrillServer): void {
    const folder = join(this.#directory, server.host);
    const entries = [...readFileSync(join(folder, "zoo.cfg"), "utf8").matchAll(/^([\w.]+)=(.*)$/gm)]
      .filter(([, key]) => !MANAGED.test(key!))
      .map(([, key, value]) => [key, value!.replace(/^.*(?=\/(quorum-)?tls\/)/, folder)]);
    server.configure({
      ...Object.fromEntries(entries),
      "backup.to": join(this.#directory, "../backups/scheduled"),
    });
    if (server.product.kind !== "menagerie") configureForApache(server);
  }

  /** Opens a session as the administrator, which accepts values of any size. */
  connect({ host }: DrillServer, deadlineMs: number): Promise<Client> {
    const key = readFileSync(this.#adminFile("keystore"), "utf8");
    return connect(`${host}:${SECURE_PORT}`, {
      tls: { ca: readFileSync(this.#adminFile("truststore"), "utf8"), cert: key, key },
      failover: "reconnect",
      sessionTimeoutMs: deadlineMs,
      connectDeadlineMs: deadlineMs,
      requestDeadlineMs: deadlineMs,
      requestBytesMax: 2 ** 30,
      replyBytesMax: 2 ** 30,
    });
  }

  /** The options with which `menagerie` reaches these servers as the administrator. */
  accessTo(servers: readonly DrillServer[]): string[] {
    const addresses = servers.map(({ host }) => `${host}:${SECURE_PORT}`).join();
    return [
      "--server",
      addresses,
      "--ca",
      this.#adminFile("truststore"),
      "--cert",
      this.#adminFile("keystore"),
    ];
  }

  #adminFile(store: string): string {
    return join(this.#directory, "certs/admin", `${store}.pem`);
  }
}
