/** Receives one line of a human-readable trace. */
export type TraceWriter = (line: string) => void;

/** Records the events of a run as a hash and, optionally, as readable lines. */
export class Trace {
  readonly #write: TraceWriter | undefined;
  readonly #nowMs: () => number;
  #hash = 0x811c9dc5;
  #events = 0;

  constructor(nowMs: () => number, write?: TraceWriter) {
    this.#nowMs = nowMs;
    this.#write = write;
  }

  /** Whether readable output is enabled. */
  get isRead(): boolean {
    return this.#write !== undefined;
  }

  get events(): number {
    return this.#events;
  }

  /** The FNV-1a hash of all events so far, in hexadecimal. */
  get hash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, "0");
  }

  /** Adds numbers that describe an event to the hash. */
  note(...numbers: readonly number[]): void {
    this.#events++;
    this.#mix(this.#nowMs() * 1000);
    for (const number of numbers) this.#mix(number);
  }

  /** Records and prints an event. `detail` is printed but does not affect the hash. */
  logEvent(who: string, text: string, detail = ""): void {
    this.#events++;
    this.#mix(this.#nowMs() * 1000);
    for (let i = 0; i < text.length; i++) this.#mix(text.charCodeAt(i));
    this.tell(who, text + detail);
  }

  /** Prints a line without changing the hash, for an event that is recorded separately. */
  tell(who: string, text: string): void {
    this.#write?.(`${(this.#nowMs() / 1000).toFixed(3).padStart(9)}  ${who.padEnd(6)} ${text}`);
  }

  #mix(number: number): void {
    const low = number | 0;
    const high = Math.floor(number / 0x1_0000_0000) | 0;
    let hash = this.#hash;
    hash = Math.imul(hash ^ low, 0x01000193);
    hash = Math.imul(hash ^ (hash >>> 15) ^ high, 0x01000193);
    this.#hash = hash;
  }
}
