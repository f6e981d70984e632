import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DrillServer } from "./drill-server.ts";

const SAMPLE_MS = 20;

/**
 * Shows a server the files of a cgroup of version 2 from its next start on, so that a drill also runs on machines with
 * version 1. The socket buffers in them are the send queues of its network namespace. Nothing enforces the limit.
 */
export class Container implements Disposable {
  /** The most that the socket buffers have held. */
  peakBytes = 0;
  readonly #server: DrillServer;
  readonly #directory: string;
  readonly #sampling: NodeJS.Timeout;

  constructor(server: DrillServer, limitBytes: number) {
    this.#server = server;
    this.#directory = `${server.disk}-cgroup`;
    mkdirSync(this.#directory);
    this.#write("memory.max", limitBytes);
    this.#write("memory.current", 1);
    const script = 'mount --bind "$0" /sys/fs/cgroup && exec "$@"';
    server.wrapper = ["unshare", "--mount", "sh", "-c", script, this.#directory];
    this.#sampling = setInterval(() => this.#sample(), SAMPLE_MS);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#sampling);
    this.#write("memory.stat", "sock 0");
  }

  #sample(): void {
    const bytes = this.#queuedBytes();
    this.peakBytes = Math.max(this.peakBytes, bytes);
    this.#write("memory.stat", `sock ${bytes}`);
  }

  #queuedBytes(): number {
    const tables = ["tcp", "tcp6"].map((name) => {
      try {
        return readFileSync(`/proc/${this.#server.pid}/net/${name}`, "utf8");
      } catch {
        // The server is restarting, or the kernel has no IPv6.
        return "";
      }
    });
    const queues = [...tables.join("").matchAll(/ 01 ([0-9A-F]{8}):/g)];
    return queues.reduce((sum, [, bytes]) => sum + Number.parseInt(bytes!, 16), 0);
  }

  /** The server must never see a partial file. */
  #write(name: string, value: string | number): void {
    const file = join(this.#directory, name);
    writeFileSync(`${file}.next`, `${value}\n`);
    renameSync(`${file}.next`, file);
  }
}
