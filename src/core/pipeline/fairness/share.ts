/** How much more than its share of the server's time one connection has used (`fair-share.ts`). */
export class Share {
  /** The cost that later turns have not paid off yet. */
  debt = 0;
  /** The turn up to which {@link debt} is current. */
  turn = 0;
  /** The last turn in which the connection was served, and its time. */
  servedTurn = -1;
  servedAtMs = 0;
  /** The last turn in which a write of the connection was accepted, and how many were. */
  writesTurn = -1;
  writes = 0;
}
