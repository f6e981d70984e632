import { execFileSync } from "node:child_process";
import { openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { spawnChild } from "../../test/support/processes/spawn-child.ts";
import { REPOSITORY } from "../../test/support/repository/root.ts";

// The layout of `struct controls` in long-links.c.
const COUNTERS_BYTES = 8;
const LINK_BYTES = 12;
const MACHINES = 256;

export interface LinkFaults {
  /** The share of packets that are lost at random, from 0 to 1. */
  readonly loss?: number;
  /** A firewall silently drops a TCP connection that has been idle for longer than this. */
  readonly idleLimitMs?: number;
}

/** How many packets each fault has dropped. */
export interface DroppedPackets {
  readonly lost: number;
  readonly forgotten: number;
}

/** Gives the links between machines a delay, packet loss and a firewall. See long-links.c. */
export class LongLinks {
  readonly #program: string;
  /** The open control file of each machine. */
  readonly #controls = new Map<number, number>();

  constructor(directory: string) {
    this.#program = join(directory, "long-links");
    execFileSync("cc", ["-O2", "-o", this.#program, join(REPOSITORY, "reliability/faults/long-links.c")]);
  }

  /** Connects a TAP device of this namespace to one in the machine's, until this process exits. */
  connect(machine: number, bridgeTap: string, namespaceFile: string, machineTap: string): void {
    const file = `${this.#program}-${machine}`;
    const controls = openSync(file, "w+");
    writeSync(controls, Buffer.alloc(COUNTERS_BYTES + MACHINES * LINK_BYTES));
    this.#controls.set(machine, controls);
    const command = [this.#program, bridgeTap, namespaceFile, machineTap, String(machine), file];
    spawnChild(command, { stdio: ["ignore", "inherit", "inherit"] }).once("exit", (code, signal) => {
      throw new Error(`the link of machine ${machine} has ended with ${code ?? signal}`);
    });
  }

  /** Sets one direction of a link, and replaces its faults. */
  set(from: number, to: number, delayMs: number, { loss = 0, idleLimitMs = 0 }: LinkFaults): void {
    const link = Uint32Array.of(delayMs * 1000, loss * 1e6, idleLimitMs * 1000);
    writeSync(this.#controls.get(to)!, link, 0, LINK_BYTES, COUNTERS_BYTES + from * LINK_BYTES);
  }

  get dropped(): DroppedPackets {
    const total = { lost: 0, forgotten: 0 };
    const counters = new Uint32Array(2);
    for (const controls of this.#controls.values()) {
      readSync(controls, counters, 0, COUNTERS_BYTES, 0);
      total.lost += counters[0]!;
      total.forgotten += counters[1]!;
    }
    return total;
  }
}
