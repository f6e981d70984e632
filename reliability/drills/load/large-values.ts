import { randomBytes } from "node:crypto";
import { inParallel } from "../../../src/base/concurrency.ts";
import { type Client, ZooKeeperError } from "../../../src/client/index.ts";
import type { DrillServer } from "../site/drill-server.ts";
import { within } from "../site/service.ts";
import type { Site } from "../site/site.ts";

const BYTES_IN_FLIGHT = 8_000_000;
const WRITES_MAX = 1_000_000;
const SAMPLE_BYTES = 100_000_000;

/** The default, in KiB. Apache corrupts records that exceed the small preallocation of the other drills. */
export const LARGE_PREALLOCATION = { preAllocSize: 65_536 };

/** Znodes with large, incompressible values, which are written and verified over TLS. Each write has another value. */
export class LargeValues {
  readonly #site: Site;
  readonly #count: number;
  readonly #valueBytes: number;
  /** The value of write number n begins at offset n. */
  readonly #random: Buffer;
  #written = 0;

  constructor(site: Site, totalBytes: number, valueBytes: number) {
    this.#site = site;
    this.#count = Math.ceil(totalBytes / valueBytes);
    this.#valueBytes = valueBytes;
    this.#random = randomBytes(valueBytes + WRITES_MAX);
  }

  get newestPath(): string {
    return this.#pathOf(this.#written - 1);
  }

  /** Writes the znodes in turn, at most once each. @throws Error if a write is not acknowledged within the deadline */
  async write(server: DrillServer, bytes: number): Promise<void> {
    const length = Math.min(this.#count, Math.ceil(bytes / this.#valueBytes));
    const numbers = Array.from({ length }, () => this.#written++);
    await this.#forEach(server, numbers, async (client, number) => {
      const [path, data] = [this.#pathOf(number), this.#valueOf(number)];
      // A create that is repeated may find its own znode.
      if (number < this.#count && !(await client.exists(path))) await client.create(path, { data });
      else await client.set(path, data);
    });
  }

  /** Whether the server has the last acknowledged value of each znode, or of an even sample with the newest one. */
  async areOn(server: DrillServer, extent: "all" | "sample"): Promise<boolean> {
    const step = extent === "all" ? 1 : Math.ceil((this.#count * this.#valueBytes) / SAMPLE_BYTES);
    const numbers = Array.from(
      { length: Math.ceil(this.#count / step) },
      (_, at) => this.#written - 1 - at * step,
    );
    let areEqual = true;
    await this.#forEach(server, numbers, async (client, number) => {
      const path = this.#pathOf(number);
      const data = (await client.exists(path)) && (await client.get(path)).data;
      areEqual &&= data !== null && this.#valueOf(number).equals(data);
    });
    return areEqual;
  }

  /** The session is new, so its server has applied all earlier writes. */
  async #forEach(
    server: DrillServer,
    numbers: readonly number[],
    call: (client: Client, number: number) => Promise<void>,
  ): Promise<void> {
    const {
      initFiles,
      settings: { deadlineMs },
    } = this.#site;
    await using client = await initFiles!.connect(server, deadlineMs);
    const failed = (error: unknown): false => {
      if (error instanceof ZooKeeperError) return false;
      throw error;
    };
    const repeat = async (number: number): Promise<void> => {
      if (!(await within(deadlineMs, () => call(client, number).then(() => true, failed))))
        throw new Error(`server ${server.id} does not serve ${this.#pathOf(number)}`);
    };
    await inParallel(numbers, repeat, Math.ceil(BYTES_IN_FLIGHT / this.#valueBytes));
  }

  #pathOf(number: number): string {
    return `/large-${number % this.#count}`;
  }

  #valueOf(number: number): Buffer {
    return this.#random.subarray(number, number + this.#valueBytes);
  }
}
