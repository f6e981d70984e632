/** A sliding window of values, one for each slot of time. It needs no timer, and an unused slot takes no memory. */
export class TimeSlots<Value> {
  readonly #count: number;
  readonly #slotMs: number;
  readonly #create: () => Value;
  #slots: { readonly number: number; readonly value: Value }[] = [];

  constructor(count: number, slotMs: number, create: () => Value) {
    this.#count = count;
    this.#slotMs = slotMs;
    this.#create = create;
  }

  /** The value of the current slot. */
  at(nowMs: number): Value {
    const number = Math.floor(nowMs / this.#slotMs);
    const last = this.#slots.at(-1);
    if (last !== undefined && last.number >= number) return last.value;
    const value = this.#create();
    this.#slots = [...this.#slots.filter((slot) => slot.number > number - this.#count), { number, value }];
    return value;
  }

  /** The values of the window that ends now, oldest first. */
  values(nowMs: number): Value[] {
    const startMs = this.startMs(nowMs);
    return this.#slots.filter(({ number }) => number * this.#slotMs >= startMs).map(({ value }) => value);
  }

  /** When the window that ends now began. */
  startMs(nowMs: number): number {
    return (Math.floor(nowMs / this.#slotMs) - this.#count + 1) * this.#slotMs;
  }
}
