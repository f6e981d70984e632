import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/**
 * A real cgroup with a memory limit and no swap. It needs root on Linux. Under version 1 it is a child of this process's
 * own cgroup. Under version 2 it is a sibling, because only the machine's root cgroup can have both processes and
 * children with limits. In a container, `.ci/nest-cgroup.sh` makes room for siblings.
 */
export class MemoryCgroup {
  readonly #directory: string;
  readonly #isVersion1: boolean;

  /** @throws Error if the system does not allow it */
  constructor(name: string, limitBytes: number) {
    const own = readFileSync("/proc/self/cgroup", "utf8");
    const version1 = /^\d+:memory:(.*)$/m.exec(own)?.[1];
    const parent = version1 ? `memory${version1}` : dirname(/^0::(.*)$/m.exec(own)![1]!);
    this.#directory = join("/sys/fs/cgroup", parent, `menagerie-${name}-${process.pid}`);
    this.#isVersion1 = version1 !== undefined;
    const files = version1
      ? ["memory.limit_in_bytes", "memory.swappiness"]
      : ["memory.max", "memory.swap.max"];
    const [limit, swap] = files.map((file) => join(this.#directory, file)) as [string, string];
    mkdirSync(this.#directory);
    try {
      writeFileSync(limit, String(limitBytes), { flag: "r+" });
      if (existsSync(swap)) writeFileSync(swap, "0");
    } catch (error) {
      this.remove();
      const advice = "In a privileged container with cgroups of version 2, run .ci/nest-cgroup.sh first";
      throw new Error(`cannot limit the memory of ${this.#directory}. ${advice}`, { cause: error });
    }
  }

  /** The shell command with which a process enters the cgroup. */
  get prelude(): string {
    return `echo $$ > '${this.#directory}/cgroup.procs' || exit 1`;
  }

  /** The start of a command line that runs a program in the cgroup. */
  get launcher(): string[] {
    return ["sh", "-c", `${this.prelude}; exec "$@"`, "sh"];
  }

  /** How many processes the kernel has killed for lack of memory. */
  get kills(): number {
    const text = readFileSync(
      join(this.#directory, this.#isVersion1 ? "memory.oom_control" : "memory.events"),
      "utf8",
    );
    return Number(/^oom_kill (\d+)/m.exec(text)?.[1]);
  }

  /** Call it after its processes have ended. */
  remove(): void {
    rmdirSync(this.#directory);
  }
}
