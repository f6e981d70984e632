import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { compilePreload, FlushDelay } from "../../test/support/servers/flush-delay.ts";

/** In the order of the enum in bad-machine.c. */
const NAME_SERVICES = ["working", "failing", "hanging"] as const;

export interface MachineFaults {
  readonly clockOffsetSeconds?: number;
  readonly diskDelayMs?: number;
  readonly logReadsHang?: boolean;
  readonly nameService?: (typeof NAME_SERVICES)[number];
}

/** Compiles the preloaded library into this directory, unless it is there. Returns its path. */
export function compileBadMachine(directory: string): string {
  return compilePreload(join(directory, "bad-machine.so"), "reliability/faults/bad-machine.c");
}

/**
 * Controls the wall clock, the disk speed and the name service that one server process sees. The names below `.test`
 * come from the file `hosts` in the directory. See bad-machine.c.
 */
export class BadMachine {
  /** The args to prepend to the server's command. */
  readonly launcher: readonly string[];
  readonly flushDelay: FlushDelay;
  readonly #controls: string;
  #flushesBefore = 0;

  constructor(directory: string, sid: number, library = compileBadMachine(directory)) {
    this.#controls = join(directory, `controls-${sid}`);
    writeFileSync(this.#controls, new Int32Array(3));
    this.flushDelay = new FlushDelay(join(directory, `flush-delay-${sid}`), library);
    const hosts = `BAD_MACHINE_HOSTS=${join(directory, "hosts")}`;
    this.launcher = [...this.flushDelay.launcher, `BAD_MACHINE=${this.#controls}`, hosts];
  }

  /** Replaces the current faults. Without an argument the machine is healthy again. */
  set({
    clockOffsetSeconds = 0,
    diskDelayMs = 0,
    logReadsHang = false,
    nameService = "working",
  }: MachineFaults = {}): void {
    const controls = Int32Array.of(
      clockOffsetSeconds,
      NAME_SERVICES.indexOf(nameService),
      Number(logReadsHang),
    );
    writeFileSync(this.#controls, controls, { flag: "r+" });
    this.flushDelay.set(diskDelayMs);
    this.#flushesBefore = this.flushDelay.flushes;
  }

  /** How many writes were delayed since the last {@link set}. */
  get delayedWrites(): number {
    return this.flushDelay.flushes - this.#flushesBefore;
  }
}
