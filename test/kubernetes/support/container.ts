import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { promisify } from "node:util";

/** What a container is made of. */
export interface ContainerPlan {
  /** The image's files. The machine's /usr and /etc complete them. */
  readonly root: string;
  /** A process in the pod's network namespace. */
  readonly sandboxPid: number;
  readonly mounts: readonly { source: string; target: string; isReadOnly: boolean }[];
  readonly isRootReadOnly: boolean;
  readonly user: number;
  readonly group: number;
  readonly env: Readonly<Record<string, string>>;
  readonly command: readonly string[];
  readonly log: string;
}

const SYSTEM = ["/usr", "/bin", "/lib", "/lib64", "/etc", "/dev", "/proc"];
const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** A process with its own root directory, mounts and user, in the network of its pod. */
export class Container {
  /** Resolves with the exit code. */
  readonly ended: Promise<number>;
  isRunning = true;
  readonly #plan: ContainerPlan;
  readonly #child: ChildProcess;

  constructor(plan: ContainerPlan) {
    this.#plan = plan;
    const { root } = plan;
    const script = [
      `mount --bind ${root} ${root}`,
      `for d in ${SYSTEM.join(" ")}; do [ ! -e $d ] || mount --mkdir --rbind $d ${root}$d; done`,
      ...plan.mounts.map(
        ({ source, target, isReadOnly }) =>
          `mount --mkdir --bind -o ${isReadOnly ? "ro" : "rw"} ${quoted(source)} ${quoted(root + target)}`,
      ),
      plan.isRootReadOnly ? `mount -o remount,bind,ro ${root}` : "",
      `exec chroot ${root} "$@"`,
    ].join("\n");
    const log = openSync(plan.log, "a");
    const enter = ["--target", String(plan.sandboxPid), "--net", "unshare", "--mount"];
    this.#child = spawn("nsenter", [...enter, "sh", "-ec", script, "-", ...this.#asUser(plan.command)], {
      detached: true,
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    this.ended = once(this.#child, "exit").then(([code]) => {
      this.kill();
      this.isRunning = false;
      return code ?? 137;
    });
  }

  /** The process of its command. */
  get pid(): number {
    return this.#child.pid!;
  }

  /** Like `kubectl exec`. Resolves with the output, and rejects if the command fails. */
  async exec(command: readonly string[], timeoutMs = 120_000): Promise<string> {
    const enter = ["--target", String(this.#child.pid), "--net", "--mount", "--root", "--wd"];
    const options = { timeout: timeoutMs };
    return (await promisify(execFile)("nsenter", [...enter, ...this.#asUser(command)], options)).stdout;
  }

  terminate(): void {
    this.#child.kill("SIGTERM");
  }

  /** Kills all processes of the container. */
  kill(): void {
    try {
      if (this.isRunning) process.kill(-this.#child.pid!, "SIGKILL");
    } catch {
      // None is left.
    }
  }

  #asUser(command: readonly string[]): string[] {
    const { user, group, env } = this.#plan;
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const identity = [`--reuid=${user}`, `--regid=${group}`, "--clear-groups", "--no-new-privs"];
    return ["setpriv", ...identity, "env", "-i", ...variables, ...command];
  }
}
