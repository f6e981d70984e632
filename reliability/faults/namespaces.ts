import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Holds the namespaces that the run has left, so that it can verify that it is no longer in them. */
const OUTER = "PROOF_OUTER_NAMESPACES";
const UNSHARE = ["--net", "--mount", ...(process.getuid?.() === 0 ? [] : ["--map-root-user"])];
const UNUSED_MAC = "02:00:00:00:00:ff";

const ownNamespaces = (): string[] => ["net", "mnt"].map((kind) => readlinkSync(`/proc/self/ns/${kind}`));

/** Whether this process has private network and mount namespaces, which vanish when it exits. */
export function isIsolated(): boolean {
  const outer = process.env[OUTER];
  return outer !== undefined && ownNamespaces().every((name) => !outer.includes(name));
}

/** Whether this user may create namespaces and virtual network interfaces. */
export function canIsolate(): boolean {
  return spawnSync("unshare", [...UNSHARE, "ip", "link", "add", "type", "veth"]).status === 0;
}

/** Runs this program again in namespaces of its own, and returns its exit code. */
export function runIsolated(): number {
  const env = { ...process.env, [OUTER]: ownNamespaces().join() };
  const args = [...UNSHARE, "setpriv", "--pdeathsig", "KILL", ...process.argv];
  return spawnSync("unshare", args, { stdio: "inherit", env }).status ?? 1;
}

function run([program, ...args]: readonly string[], input = ""): void {
  if (!isIsolated()) throw new Error(`refusing to run ${program} in the machine's own namespaces`);
  execFileSync(program!, args, { input });
}

/** Gives each server a network namespace on one bridge, and a small disk. The clients are on the bridge itself. */
export class Namespaces {
  readonly #directory: string;
  readonly #mounts: string[] = [];

  constructor(directory: string, sids: readonly number[]) {
    this.#directory = directory;
    this.#ip([], "link set lo up", "link add name hub address 02:00:00:00:00:01 type bridge");
    this.#ip([], "address add 192.0.2.254/24 dev hub", "link set hub up");
    for (const sid of sids) {
      const file = this.#file(sid);
      writeFileSync(file, "");
      run(["unshare", `--net=${file}`, "true"]);
      this.#mounts.push(file);
      this.#ip(
        [],
        `link add name to${sid} type veth peer name eth0 netns ${file}`,
        `link set to${sid} master hub up`,
      );
      this.#ip(
        this.launcher(sid),
        "link set lo up",
        `address add ${this.host(sid)}/24 dev eth0`,
        "link set eth0 up",
      );
    }
  }

  host(sid: number): string {
    return `192.0.2.${sid}`;
  }

  /** The args that run a command in the server's namespace. */
  launcher(sid: number): string[] {
    return ["nsenter", `--net=${this.#file(sid)}`];
  }

  /** Drops all packets in one direction. They go to a network card that does not exist, so the sender gets no error. */
  drop(from: number, to: number): void {
    this.#ip(this.launcher(from), `neighbour replace ${this.host(to)} lladdr ${UNUSED_MAC} dev eth0`);
  }

  /** Delivers the packets of a server again. */
  heal(sid: number): void {
    this.#ip(this.launcher(sid), "neighbour flush dev eth0 nud permanent");
  }

  /** Puts a new data directory on a file system in memory. */
  mountDisk(dataDir: string): void {
    const myid = readFileSync(join(dataDir, "myid"));
    run(["mount", "-t", "tmpfs", "-o", "size=2g", "disk", dataDir]);
    this.#mounts.push(dataDir);
    writeFileSync(join(dataDir, "myid"), myid);
  }

  resizeDisk(dataDir: string, bytes: number): void {
    run(["mount", "--options-mode", "ignore", "-o", `remount,size=${bytes}`, dataDir]);
  }

  unmount(): void {
    run(["umount", "--lazy", ...this.#mounts]);
  }

  #file(sid: number): string {
    return join(this.#directory, `network-${sid}`);
  }

  #ip(launcher: readonly string[], ...commands: string[]): void {
    run([...launcher, "ip", "-batch", "-"], `${commands.join("\n")}\n`);
  }
}
