/** The count and total size of a set of requests. */
export class RequestLoad {
  count = 0;
  bytes = 0;
  /** The total size of the requests that exceed `largeRequestThreshold`. */
  largeBytes = 0;

  /** Adds one request. */
  add(bytes: number, largeBytes: number): void {
    this.count++;
    this.bytes += bytes;
    this.largeBytes += largeBytes;
  }

  /** Removes a request that was added earlier. */
  remove(bytes: number, largeBytes: number): void {
    this.count--;
    this.bytes -= bytes;
    this.largeBytes -= largeBytes;
  }

  include(other: RequestLoad): void {
    this.count += other.count;
    this.bytes += other.bytes;
    this.largeBytes += other.largeBytes;
  }

  exclude(other: RequestLoad): void {
    this.count -= other.count;
    this.bytes -= other.bytes;
    this.largeBytes -= other.largeBytes;
  }
}
