/** An element that can be tracked by {@link ExpiryBuckets}. */
export interface Expiring {
  /** When its bucket expires on the monotonic clock, or 0 if it is not tracked. Only {@link ExpiryBuckets} sets it. */
  expiresAtMs: number;
}

/**
 * Tracks timeouts at the resolution of one interval (client-protocol 7.1). An element touched at `now` goes into the
 * bucket that ends at the first multiple of the interval after `now + timeout`, and a whole bucket expires at once. A
 * touch that does not change the bucket costs only a division and a comparison. Empty buckets are kept until they
 * expire, because Apache's listings include them.
 */
export class ExpiryBuckets<T extends Expiring> {
  readonly intervalMs: number;
  readonly #buckets = new Map<number, Set<T>>();
  #nextMs = Number.POSITIVE_INFINITY;
  #elementCount = 0;

  constructor(intervalMs: number) {
    this.intervalMs = intervalMs;
  }

  get elementCount(): number {
    return this.#elementCount;
  }

  get bucketCount(): number {
    return this.#buckets.size;
  }

  /** End of the next bucket, or Infinity: when {@link takeExpired} has something to do. */
  get nextDeadline(): number {
    return this.#buckets.size === 0 ? Number.POSITIVE_INFINITY : this.#nextMs;
  }

  /** Adds the element, or gives it a new timeout. */
  touch(element: T, timeoutMs: number, nowMs: number): void {
    const bucketMs = this.#roundUp(nowMs + timeoutMs);
    if (bucketMs === element.expiresAtMs) return;
    if (element.expiresAtMs === 0) this.#elementCount++;
    else this.#buckets.get(element.expiresAtMs)?.delete(element);
    if (this.#buckets.size === 0) this.#nextMs = this.#roundUp(nowMs);
    let bucket = this.#buckets.get(bucketMs);
    if (bucket === undefined) {
      bucket = new Set();
      this.#buckets.set(bucketMs, bucket);
    }
    bucket.add(element);
    element.expiresAtMs = bucketMs;
  }

  /** Returns the elements that would expire before `timeMs`. Scans all buckets, so it is slow. */
  expiringBefore(timeMs: number): T[] {
    return [...this.#buckets].flatMap(([bucketMs, elements]) => (bucketMs < timeMs ? [...elements] : []));
  }

  remove(element: T): void {
    if (element.expiresAtMs === 0) return;
    this.#buckets.get(element.expiresAtMs)?.delete(element);
    element.expiresAtMs = 0;
    this.#elementCount--;
  }

  /** Removes and returns all expired elements, earliest bucket first. */
  takeExpired(nowMs: number): readonly T[] {
    if (nowMs < this.nextDeadline) return NONE;
    const expired: T[] = [];
    while (this.#buckets.size > 0 && this.#nextMs <= nowMs) {
      const bucket = this.#buckets.get(this.#nextMs);
      if (bucket !== undefined) {
        this.#buckets.delete(this.#nextMs);
        for (const element of bucket) {
          element.expiresAtMs = 0;
          expired.push(element);
        }
      }
      this.#nextMs += this.intervalMs;
    }
    this.#elementCount -= expired.length;
    return expired;
  }

  /** Lists the buckets, earliest first, including empty ones. The sets are not copied. */
  list(): { readonly expiresAtMs: number; readonly elements: ReadonlySet<T> }[] {
    const times = [...this.#buckets.keys()].sort((a, b) => a - b);
    return times.map((expiresAtMs) => ({ expiresAtMs, elements: this.#buckets.get(expiresAtMs)! }));
  }

  /** Returns the first multiple of the interval that is strictly later than `timeMs`. */
  #roundUp(timeMs: number): number {
    return (Math.floor(timeMs / this.intervalMs) + 1) * this.intervalMs;
  }
}

const NONE: readonly never[] = Object.freeze([]);
