import { ChangeNotifier } from "./data/changes.ts";

/** A program's output, which a test consumes incrementally. */
export class GrowingText {
  readonly #changes = new ChangeNotifier();
  readonly #clean: (text: string) => string;
  #unseen = "";

  /** @param clean filters the unconsumed output; by default nothing is removed */
  constructor(clean: (text: string) => string = (text) => text) {
    this.#clean = clean;
  }

  /** The raw output that is not consumed yet. */
  get unseen(): string {
    return this.#unseen;
  }

  readonly add = (piece: string): void => {
    this.#unseen += piece;
    this.#changes.note();
  };

  /**
   * Waits for a text in the unconsumed output, and consumes everything up to its end.
   *
   * @returns the output before it
   * @throws Error with the unconsumed output after `deadlineMs`
   */
  async sees(text: string, deadlineMs = 25_000): Promise<string> {
    const never = (): string => `never saw ${JSON.stringify(text)} in:\n${this.#clean(this.#unseen)}`;
    await this.#changes.until(() => this.#clean(this.#unseen).includes(text), deadlineMs, never);
    const clean = this.#clean(this.#unseen);
    const at = clean.indexOf(text);
    this.#unseen = clean.slice(at + text.length);
    return clean.slice(0, at);
  }
}
