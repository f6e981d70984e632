import { spawn } from "node:child_process";
import { once } from "node:events";
import { type Client, type ConnectOptions, connect } from "../../../src/client/index.ts";
import { EnsembleProcesses, type EnsembleProcessesOptions } from "../ensemble/ensemble.ts";
import { freePort } from "../free-port.ts";
import type { ServerKind } from "../servers/server-process.ts";
import { until } from "../until.ts";

/** Three server processes with their AdminServers, and the clients and dashboards that were started for them. */
export class DashboardFixture implements AsyncDisposable {
  readonly ensemble: EnsembleProcesses;
  readonly adminPorts: readonly number[];
  readonly #endings: (() => Promise<unknown>)[] = [];
  #clientCount = 0;

  private constructor(ensemble: EnsembleProcesses, adminPorts: readonly number[]) {
    this.ensemble = ensemble;
    this.adminPorts = adminPorts;
  }

  /** @param kinds one for all members, or one for each */
  static async start(
    kinds: ServerKind | readonly ServerKind[],
    options: Partial<EnsembleProcessesOptions> = {},
    ledBy?: number,
  ): Promise<DashboardFixture> {
    const ports = [await freePort(), await freePort(), await freePort()];
    const urls = ports.map((port, index) => `${index + 1}=http://127.0.0.1:${port}`).join(",");
    const config = {
      // Long enough for a busy machine to cause no election.
      syncLimit: 30,
      initLimit: 60,
      "admin.enableServer": true,
      "admin.serverAddress": "127.0.0.1",
      ...options.config,
    };
    const ours = { "admin.memberUrls": urls, "admin.trustLocalCallers": true, ...options.config };
    const members = ports.map((port, index) => {
      const kind = typeof kinds === "string" ? kinds : kinds[index]!;
      return { kind, config: { ...(kind === "menagerie" && ours), "admin.serverPort": port } };
    });
    const fixture = new DashboardFixture(
      await EnsembleProcesses.start({ ...options, members, config }, ledBy),
      ports,
    );
    for (const sid of [1, 2, 3])
      await until(
        "the AdminServer",
        async () => (await fetch(`${fixture.urlOf(sid)}commands/ruok`)).ok,
        60_000,
      );
    return fixture;
  }

  /** The root of a member's AdminServer. */
  urlOf(sid: number): string {
    return `http://127.0.0.1:${this.adminPorts[sid - 1]}/`;
  }

  /** A new session. The first one goes to server 1, the next to server 2, and so on. */
  async client(options: ConnectOptions = {}): Promise<Client> {
    const start = this.#clientCount++;
    const servers = [0, 1, 2].map((step) => this.ensemble.members[(start + step) % 3]!.address).join(",");
    const client = await connect(servers, { serverOrder: "asListed", sessionTimeoutMs: 60_000, ...options });
    this.#endings.push(() => client.close({ session: "keep" }));
    return client;
  }

  /** Runs the built `menagerie dashboard` for this ensemble, and resolves with the URL that it prints. */
  async standalone(admin: string = this.adminPorts.join(",")): Promise<string> {
    const args = [
      "dist/bin/menagerie.js",
      "dashboard",
      this.ensemble.connectString,
      "--port",
      "0",
      "--admin",
      admin,
    ];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
    const ended = once(child, "exit");
    this.#endings.push(async () => child.kill() && ended);
    const [output] = await Promise.race([once(child.stdout, "data"), ended]);
    const url = /http:\S+/.exec(String(output))?.[0];
    if (url === undefined) throw new Error(`menagerie dashboard did not start: ${output}`);
    return url;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#endings.map((end) => end()));
    await this.ensemble.dispose();
  }
}
