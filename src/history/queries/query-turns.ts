/** What a query does in one turn of the event loop: about 500 short paths, or one megabyte of long ones. */
const TURN_COST = 1_000_000;
/** The cost of a znode or a change, apart from the characters of paths that are looked up for it. */
const ITEM_COST = 2_000;

/** Divides the work of a query into turns, between which the server serves its other clients. */
export class QueryTurns {
  readonly #nextTurn: () => Promise<void>;
  #cost = 0;

  constructor(nextTurn: () => Promise<void>) {
    this.#nextTurn = nextTurn;
  }

  /** Counts an item for which this many characters were looked up. If it returns true, call {@link next}. */
  isOver(characters: number): boolean {
    this.#cost += ITEM_COST + characters;
    return this.#cost >= TURN_COST;
  }

  next(): Promise<void> {
    this.#cost = 0;
    return this.#nextTurn();
  }
}
