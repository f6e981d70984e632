import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LongLinks } from "./long-links.ts";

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

/** The args that run a command in namespaces of its own. */
export function isolatingLauncher(): string[] {
  return [
    "env",
    `${OUTER}=${ownNamespaces().join()}`,
    "unshare",
    ...UNSHARE,
    "setpriv",
    "--pdeathsig",
    "KILL",
  ];
}

/** Runs this program again in namespaces of its own, and returns its exit code. */
export function runIsolated(): number {
  const [program, ...args] = [...isolatingLauncher(), ...process.argv];
  return spawnSync(program!, args, { stdio: "inherit" }).status ?? 1;
}

function run([program, ...args]: readonly string[], input = ""): void {
  if (!isIsolated()) throw new Error(`refusing to run ${program} in the machine's own namespaces`);
  execFileSync(program!, args, { input });
}

/** Gives each server a network namespace on one bridge, and a small disk. The clients are on the bridge itself. */
export class Namespaces {
  readonly #directory: string;
  readonly #longLinks: LongLinks | undefined;
  readonly #mounts: string[] = [];
  /** The sender of each throttled link, by the link's name. */
  readonly #slowLinks = new Map<string, number>();

  /** @param longLinks carries each server's packets to and from the bridge, instead of the kernel */
  constructor(directory: string, sids: readonly number[], longLinks?: LongLinks) {
    this.#directory = directory;
    this.#longLinks = longLinks;
    this.#ip([], "link set lo up", "link add name hub address 02:00:00:00:00:01 type bridge");
    this.#ip([], "address add 192.0.2.254/24 dev hub", "link set hub up");
    for (const sid of sids) this.add(sid);
  }

  /** Creates the namespace of another server. */
  add(sid: number): void {
    const file = this.#file(sid);
    writeFileSync(file, "");
    run(["unshare", `--net=${file}`, "true"]);
    this.#mounts.push(file);
    if (this.#longLinks === undefined)
      this.#ip([], `link add name to${sid} type veth peer name eth0 netns ${file}`);
    else {
      this.#ip([], `tuntap add name to${sid} mode tap`);
      this.#ip(this.launcher(sid), "tuntap add name eth0 mode tap");
    }
    this.#ip([], `link set to${sid} master hub up`);
    this.#ip(
      this.launcher(sid),
      "link set lo up",
      `address add ${this.host(sid)}/24 dev eth0`,
      "link set eth0 up",
    );
    this.#longLinks?.connect(sid, `to${sid}`, file, "eth0");
  }

  host(sid: number): string {
    return `192.0.2.${sid}`;
  }

  /** The args that run a command in the server's namespace. */
  launcher(sid: number): string[] {
    return ["nsenter", `--net=${this.#file(sid)}`];
  }

  /** What a server's network interfaces have received so far. */
  receivedBytes(sid: number): number {
    const [program, ...args] = this.launcher(sid);
    const table = execFileSync(program!, [...args, "cat", "/proc/net/dev"], { encoding: "utf8" });
    return [...table.matchAll(/: *(\d+)/g)].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  }

  /** Drops all packets in one direction. They go to a network card that does not exist, so the sender gets no error. */
  drop(from: number, to: number): void {
    this.#ip(this.launcher(from), `neighbour replace ${this.host(to)} lladdr ${UNUSED_MAC} dev eth0`);
  }

  /** Limits the bandwidth in one direction, by routing those packets over a link of their own. */
  throttle(from: number, to: number, bytesPerSecond: number): void {
    const link = `slow${from}-${to}`;
    if (!this.#slowLinks.has(link)) {
      this.#slowLinks.set(link, from);
      this.#ip(
        this.launcher(from),
        `link add name ${link} up type veth peer name ${link} netns ${this.#file(to)}`,
      );
      this.#ip(this.launcher(to), `link set ${link} up`);
      // Replies return over the bridge, which a reverse path filter would not allow.
      const filters = ["all", link].map((name) => `/proc/sys/net/ipv4/conf/${name}/rp_filter`);
      for (const sid of [from, to]) run([...this.launcher(sid), "tee", ...filters], "0");
      this.#ip(this.launcher(from), `route add ${this.host(to)}/32 dev ${link} src ${this.host(from)}`);
    }
    const bucket = `tbf rate ${bytesPerSecond}bps burst 4k latency 200ms`;
    run([...this.launcher(from), "tc", ...`qdisc replace dev ${link} root ${bucket}`.split(" ")]);
  }

  /** Gives a server's new sockets send buffers of this size. Otherwise their size depends on the earlier traffic. */
  setSendBuffers(sid: number, bytes: number): void {
    run([...this.launcher(sid), "tee", "/proc/sys/net/ipv4/tcp_wmem"], `4096 ${bytes} ${bytes}`);
  }

  /** Delivers the packets of a server again, at full speed. */
  heal(sid: number): void {
    for (const [link, from] of this.#slowLinks) {
      if (from !== sid) continue;
      this.#ip(this.launcher(sid), `link delete ${link}`);
      this.#slowLinks.delete(link);
    }
    this.#ip(this.launcher(sid), "neighbour flush dev eth0 nud permanent");
  }

  /** Puts a new data directory on a file system in memory. */
  mountDisk(dataDir: string): void {
    const myid = readFileSync(join(dataDir, "myid"));
    this.mountEmptyDisk(dataDir);
    writeFileSync(join(dataDir, "myid"), myid);
  }

  mountEmptyDisk(directory: string): void {
    run(["mount", "-t", "tmpfs", "-o", "size=2g", "disk", directory]);
    this.#mounts.push(directory);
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
