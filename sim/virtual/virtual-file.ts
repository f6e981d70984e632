import type { Rng } from "../../src/base/ports.ts";
import { SparseBytes } from "./sparse-bytes.ts";

/**
 * What survives a power failure of the data that was written but not synced:
 *
 * - "lost": none of it; "kept": all of it;
 * - "torn": a prefix that ends at any byte (a killed process, a disk that writes in order);
 * - "reordered": an arbitrary subset of its sectors (a disk that reorders writes).
 *
 * Creates, renames and removals survive in order, as on a journaling file system.
 */
export type CrashKind = "lost" | "kept" | "torn" | "reordered";

const SECTOR_BYTES = 512;

type Change =
  | { readonly kind: "write"; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: "truncate"; readonly size: number };

/** The contents of a file, like an inode. It tracks which bytes would certainly survive a power failure. */
export class VirtualFile {
  readonly #durable: SparseBytes;
  readonly #current: SparseBytes;
  #pending: Change[] = [];
  #durableVersion = 0;
  #durableFrom = 0;

  constructor(bytes: SparseBytes = new SparseBytes()) {
    this.#durable = bytes;
    this.#current = bytes.clone();
  }

  get size(): number {
    return this.#current.size;
  }

  /** Increases whenever the durable contents change. */
  get durableVersion(): number {
    return this.#durableVersion;
  }

  /** Returns the lowest position that became durable or was truncated since the last call. */
  takeDurableFrom(): number {
    const from = this.#durableFrom;
    this.#durableFrom = Number.POSITIVE_INFINITY;
    return from;
  }

  /** What would certainly survive a power failure now. */
  get durable(): SparseBytes {
    return this.#durable;
  }

  /** The disk space that the file uses. Holes use none. */
  get allocatedBytes(): number {
    return this.#current.allocatedBytes;
  }

  /** The additional disk space that a write would use. */
  allocationFor(position: number, length: number): number {
    return this.#current.allocationFor(position, length);
  }

  read(into: Uint8Array, position: number): number {
    return this.#current.read(into, position);
  }

  toBytes(): Uint8Array {
    return this.#current.toBytes();
  }

  write(bytes: Uint8Array, position: number): void {
    this.#current.write(bytes, position);
    // Writers reuse their buffers, so copy the bytes. Buffer.slice() would only create a view.
    this.#pending.push({ kind: "write", position, bytes: Buffer.from(bytes) });
  }

  truncate(size: number): void {
    this.#current.truncate(size);
    this.#pending.push({ kind: "truncate", size });
  }

  sync(): void {
    if (this.#pending.length === 0) return;
    for (const change of this.#pending) {
      applyChange(this.#durable, change);
      this.#durableFrom = Math.min(
        this.#durableFrom,
        change.kind === "write" ? change.position : change.size,
      );
    }
    this.#pending = [];
    this.#durableVersion++;
  }

  /**
   * Simulates a failed sync. The kernel marks the pages clean anyway, so they stay readable until a power failure, but
   * a later successful sync does not save them. The file size is not affected, because the file system journal stores
   * it.
   */
  loseSync(): void {
    this.#pending = this.#pending.filter(({ kind }) => kind === "truncate");
  }

  /** Returns the contents that the file has after a power failure. */
  survivor(kind: CrashKind, rng: Rng): SparseBytes {
    const out = this.#durable.clone();
    if (kind === "kept") for (const change of this.#pending) applyChange(out, change);
    if (kind === "torn") this.#tear(out, rng);
    if (kind === "reordered") this.#reorder(out, rng);
    return out;
  }

  #tear(out: SparseBytes, rng: Rng): void {
    const whole = rng.below(this.#pending.length + 1);
    for (const change of this.#pending.slice(0, whole)) applyChange(out, change);
    const next = this.#pending[whole];
    if (next?.kind === "write")
      out.write(next.bytes.subarray(0, rng.below(next.bytes.length + 1)), next.position);
  }

  /** Sets each changed sector, and the size, to its state at a random point since the last sync. */
  #reorder(out: SparseBytes, rng: Rng): void {
    const versions = [this.#durable.clone()];
    const sectors = new Set<number>();
    for (const change of this.#pending) {
      const next = versions.at(-1)!.clone();
      applyChange(next, change);
      versions.push(next);
      if (change.kind === "write") addSectors(sectors, change.position, change.bytes.length);
    }
    const size = versions[rng.below(versions.length)]!.size;
    for (const sector of [...sectors].sort((a, b) => a - b)) {
      const bytes = new Uint8Array(SECTOR_BYTES);
      versions[rng.below(versions.length)]!.read(bytes, sector * SECTOR_BYTES);
      out.write(bytes, sector * SECTOR_BYTES);
    }
    out.truncate(size);
  }
}

function applyChange(bytes: SparseBytes, change: Change): void {
  if (change.kind === "write") bytes.write(change.bytes, change.position);
  else bytes.truncate(change.size);
}

function addSectors(sectors: Set<number>, position: number, length: number): void {
  for (
    let sector = Math.floor(position / SECTOR_BYTES);
    sector * SECTOR_BYTES < position + length;
    sector++
  ) {
    sectors.add(sector);
  }
}
