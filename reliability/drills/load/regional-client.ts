import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { ConnectOptions } from "../../../src/client/index.ts";
import { spawnChild } from "../../../test/support/processes/spawn-child.ts";
import { REPOSITORY } from "../../../test/support/repository/root.ts";

const PROGRAM = join(REPOSITORY, "reliability/drills/load/regional-client.mjs");

export interface Latencies {
  readonly readsMs: readonly number[];
  readonly writesMs: readonly number[];
}

/** One session in a process on a machine of its own, so that its packets cross the links between regions. */
export class RegionalClient {
  readonly #child: ChildProcess;
  readonly #exited: Promise<unknown>;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#exited = once(child, "exit").then(() => []);
  }

  static async start(
    launcher: readonly string[],
    servers: string,
    options: ConnectOptions,
  ): Promise<RegionalClient> {
    const command = [...launcher, process.execPath, PROGRAM, servers, JSON.stringify(options)];
    const client = new RegionalClient(
      spawnChild(command, { stdio: ["ignore", "inherit", "inherit", "ipc"] }),
    );
    await client.#answer();
    return client;
  }

  /** The address of its server, or "". */
  server(): Promise<string> {
    return this.#ask("server");
  }

  /** Times reads and then writes of one small znode, one after the other. */
  latencies(): Promise<Latencies> {
    return this.#ask("latencies");
  }

  #ask<Answer>(question: string): Promise<Answer> {
    // A client that has failed is reported by its missing answer.
    this.#child.send(question, () => {});
    return this.#answer();
  }

  async #answer<Answer>(): Promise<Answer> {
    const [answer] = (await Promise.race([once(this.#child, "message"), this.#exited])) as [Answer?];
    if (answer === undefined) throw new Error("a regional client has failed");
    return answer;
  }
}
