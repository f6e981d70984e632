import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { REPOSITORY } from "../../../test/support/repository/root.ts";
import { classPath } from "../../../test/support/servers/apache.ts";
import { BASELINE } from "../products.ts";

const SOURCE = join(REPOSITORY, "reliability/drills/load/JavaClients.java");

/** An application of JavaClients.java, on Apache's client with Netty. Its log goes to the drill's timeline. */
export class JavaClient implements Disposable {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(
    application: "abandon" | "cache",
    servers: readonly string[],
    launcher: readonly string[] = [],
  ) {
    const jvm = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath(BASELINE)];
    const command = [...launcher, ...jvm, SOURCE, application, ...servers];
    this.#child = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    // A client that has failed is reported by its missing result.
    this.#child.stdin!.on("error", () => {});
    this.#lines = createInterface(this.#child.stdout!)[Symbol.asyncIterator]();
  }

  /** Runs the application's next step, and returns its result. */
  async step<Result>(): Promise<Result> {
    this.#child.stdin!.write("\n");
    const { done, value } = await this.#lines.next();
    if (done) throw new Error("the Java client has failed");
    return JSON.parse(value);
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}
