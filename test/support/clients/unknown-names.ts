import dns from "node:dns";
import { type MockInstance, vi } from "vitest";

/**
 * Makes every name lookup in this process fail until disposed. A real resolver may take longer to fail than a test
 * allows.
 */
export class UnknownNames implements Disposable {
  readonly #lookup: MockInstance;

  constructor() {
    const reject = (name: string, _options: object, done: (error: Error) => void): void =>
      done(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: "ENOTFOUND" }));
    this.#lookup = vi.spyOn(dns, "lookup").mockImplementation(reject as never);
  }

  [Symbol.dispose](): void {
    this.#lookup.mockRestore();
  }
}
