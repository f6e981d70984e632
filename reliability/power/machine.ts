import { type ChildProcess, execFileSync } from "node:child_process";
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { spawnChild } from "../../test/support/processes/spawn-child.ts";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import type { ServerProcess } from "../../test/support/servers/server-process.ts";

/** Only the system's Python finds Debian's python3-fusepy. */
const DISK = ["/usr/bin/python3", join(REPOSITORY, "reliability/power/volatile-disk.py")];

/** When the power fails, and what survives. See volatile-disk.py. */
export interface CutPlan {
  readonly steps: number;
  readonly paths?: string;
  readonly survival: number;
}

export interface Cut {
  /** The operation and its path, or null if the cut was immediate. */
  readonly step: string | null;
  readonly lostEdits: number;
}

/** A server whose data and configuration are on a disk that can lose power. */
export class Machine {
  readonly server: ServerProcess;
  readonly #image: string;
  #disk: { readonly child: ChildProcess; readonly cut: Promise<IteratorResult<string>> } | undefined;

  /** The server must not have started yet. Its log goes to `logFile`, where it survives the cuts. */
  constructor(server: ServerProcess, logFile: string) {
    this.server = server;
    this.#image = `${server.directory}.image`;
    writeFileSync(logFile, "");
    symlinkSync(logFile, server.logFile);
    renameSync(server.directory, this.#image);
    mkdirSync(server.directory);
  }

  /** Mounts the disk and starts the server, unless the machine is on. A server that has exited stays down. */
  async switchOn(seed: number): Promise<void> {
    if (this.#disk !== undefined) return;
    const command = [...DISK, this.#image, this.server.directory, String(seed)];
    const child = spawnChild(command, { stdio: ["pipe", "pipe", "inherit"] });
    const lines = createInterface(child.stdout!)[Symbol.asyncIterator]();
    if ((await lines.next()).value !== "mounted")
      throw new Error("cannot mount the disk, which needs root, /dev/fuse and Debian's python3-fusepy");
    this.#disk = { child, cut: lines.next() };
    this.server.launch();
  }

  /** Replaces any earlier plan, and resolves once the disk has lost power. Call {@link switchOff} next. */
  async cut(plan: CutPlan): Promise<Cut> {
    const { child, cut } = this.#disk!;
    child.stdin!.write(`${JSON.stringify(plan)}\n`);
    const { done, value } = await cut;
    if (done) throw new Error(`the disk of server ${this.server.sid} has ended before its cut`);
    return JSON.parse(value);
  }

  async switchOff(): Promise<void> {
    if (this.#disk === undefined) return;
    // The server must not see an I/O error, but it cannot exit while the disk holds one of its calls.
    const killed = this.server.kill();
    this.#disk.child.kill("SIGKILL");
    this.#disk = undefined;
    await killed;
    execFileSync("umount", ["--lazy", "--no-canonicalize", this.server.directory]);
  }
}
