/** A service that is created once, at its first use, so that its code costs the server's start nothing. */
export class Lazy<T> {
  readonly #create: () => Promise<T>;
  #value: Promise<T> | undefined;

  constructor(create: () => Promise<T>) {
    this.#create = create;
  }

  load(): Promise<T> {
    this.#value ??= this.#create();
    return this.#value;
  }

  /** Resolves with the service, or with undefined if it was never used or has failed to load. */
  async ifLoaded(): Promise<T | undefined> {
    return this.#value?.catch(() => undefined);
  }
}
