const PAGE_BYTES = 4096;
/** Shared by all pages that contain only zeros, such as a log's preallocated space. */
const ZERO_PAGE = Buffer.alloc(PAGE_BYTES);

/**
 * The bytes of a virtual file: pages that were never written take no memory and read as zeros. A clone shares its pages
 * with the original until one of them changes a page, because every power failure clones every file.
 */
export class SparseBytes {
  #pages = new Map<number, Uint8Array>();
  /** The pages that no clone shares, which may be changed in place. */
  readonly #own = new Set<Uint8Array>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get allocatedBytes(): number {
    return this.#pages.size * PAGE_BYTES;
  }

  /** The size of the new pages that a write would allocate, in bytes. */
  allocationFor(position: number, length: number): number {
    let added = 0;
    this.#forEachPart(position, length, (page) => {
      if (!this.#pages.has(page)) added += PAGE_BYTES;
    });
    return added;
  }

  static from(bytes: Uint8Array): SparseBytes {
    const out = new SparseBytes();
    out.write(bytes, 0);
    return out;
  }

  clone(): SparseBytes {
    const out = new SparseBytes();
    out.#size = this.#size;
    out.#pages = new Map(this.#pages);
    this.#own.clear();
    return out;
  }

  write(bytes: Uint8Array, position: number): void {
    this.#forEachPart(position, bytes.length, (page, from, count, done) => {
      const part = count === bytes.length ? bytes : bytes.subarray(done, done + count);
      if (count === PAGE_BYTES && ZERO_PAGE.equals(part)) this.#pages.set(page, ZERO_PAGE);
      else this.#changeable(page).set(part, from);
    });
    this.#size = Math.max(this.#size, position + bytes.length);
  }

  /** Reads up to `into.length` bytes at `position`, and returns the number of bytes read. */
  read(into: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.#size - position));
    this.#forEachPart(position, count, (page, from, part, done) => {
      const source = this.#pages.get(page);
      if (source === undefined) into.fill(0, done, done + part);
      else into.set(source.subarray(from, from + part), done);
    });
    return count;
  }

  truncate(size: number): void {
    if (size < this.#size) {
      const last = Math.floor(size / PAGE_BYTES);
      for (const page of [...this.#pages.keys()]) {
        if (page > last) this.#pages.delete(page);
      }
      if (this.#pages.has(last)) this.#changeable(last).fill(0, size % PAGE_BYTES);
    }
    this.#size = size;
  }

  toBytes(): Uint8Array {
    const out = new Uint8Array(this.#size);
    this.read(out, 0);
    return out;
  }

  #changeable(page: number): Uint8Array {
    const present = this.#pages.get(page) ?? ZERO_PAGE;
    if (this.#own.has(present)) return present;
    const copy = new Uint8Array(present);
    this.#pages.set(page, copy);
    this.#own.add(copy);
    return copy;
  }

  #forEachPart(
    position: number,
    length: number,
    visit: (page: number, from: number, count: number, done: number) => void,
  ): void {
    for (let done = 0; done < length;) {
      const from = (position + done) % PAGE_BYTES;
      const count = Math.min(PAGE_BYTES - from, length - done);
      visit((position + done - from) / PAGE_BYTES, from, count, done);
      done += count;
    }
  }
}
