import { rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LinkFaults } from "../../faults/long-links.ts";
import type { Site } from "./site.ts";

const DISK_BYTES = 2 ** 31;

/** The troubles of machines and networks. Each lasts until {@link heal}. */
export class Hazards {
  readonly #site: Site;
  readonly #senders = new Set<number>();
  readonly #fullDisks = new Set<string>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** Silently drops the packets from one server to another. */
  drop(from: number, to: number): void {
    this.#site.namespaces.drop(from, to);
    this.#senders.add(from);
  }

  /** Silently drops all packets between these servers and the others. Clients still reach every server. */
  isolate(...ids: number[]): void {
    for (const { id: other } of this.#site.members) {
      if (ids.includes(other)) continue;
      for (const id of ids) {
        this.drop(id, other);
        this.drop(other, id);
      }
    }
  }

  /** Limits the bandwidth from one server to another. */
  slowLink(from: number, to: number, bytesPerSecond: number): void {
    this.#site.namespaces.throttle(from, to, bytesPerSecond);
    this.#senders.add(from);
  }

  /** Replaces the faults of all links between regions. The drill needs a `layout`. */
  impairLinks(faults: LinkFaults): void {
    this.#site.regions.impair(faults);
  }

  slowDisk(id: number, diskDelayMs: number): void {
    this.#site.member(id).impair({ diskDelayMs });
  }

  /** Blocks every attempt to open a txn log for reading. Writes are not affected. */
  hangLogReads(id: number): void {
    this.#site.member(id).impair({ logReadsHang: true });
  }

  /** Leaves this many bytes free. Space that the server frees itself becomes available. */
  fillDisk(id: number, freeBytes = 0): void {
    const { disk } = this.#site.member(id);
    // A file system cannot shrink below its contents, which a running server may enlarge meanwhile.
    const marginBytes = 4 * 2 ** 20;
    const { blocks, bfree, bsize } = statfsSync(disk);
    this.#site.namespaces.resizeDisk(disk, (blocks - bfree) * bsize + marginBytes + freeBytes);
    this.#fullDisks.add(disk);
    try {
      writeFileSync(join(disk, "filler"), Buffer.alloc(marginBytes), { flag: "a" });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  /** Sets the error of a server's wall clock. It stays after {@link heal}, because correcting it is another step. */
  stepClock(id: number, clockOffsetSeconds: number): void {
    this.#site.member(id).impair({ clockOffsetSeconds });
  }

  /** Makes all lookups of the servers fail at once, or after 10 s. The drill needs `byName`. */
  breakNameService(nameService: "failing" | "hanging"): void {
    for (const server of this.#site.members) server.impair({ nameService });
  }

  heal(): void {
    if (this.#site.setup.layout !== undefined) this.impairLinks({});
    for (const id of this.#senders) this.#site.namespaces.heal(id);
    for (const disk of this.#fullDisks) {
      this.#site.namespaces.resizeDisk(disk, DISK_BYTES);
      rmSync(join(disk, "filler"), { force: true });
    }
    for (const server of this.#site.members)
      server.impair({ diskDelayMs: this.#site.flushMs, logReadsHang: false, nameService: "working" });
    this.#senders.clear();
    this.#fullDisks.clear();
  }
}
