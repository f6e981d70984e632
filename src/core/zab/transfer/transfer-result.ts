/** How a request to move the leadership has ended. */
export interface TransferResult {
  /**
   * - `handedOver`: the named successor leads, without an election
   * - `elected`: the leader stepped down, and an ordinary election chose another one
   * - `unchanged`: the requested server already leads
   * - `rejected`: nothing was attempted
   * - `failed`: the attempt was aborted, or did not produce another leader in time
   */
  readonly outcome: "handedOver" | "elected" | "unchanged" | "rejected" | "failed";
  /** The leader afterwards, or undefined if this server knows of none. */
  readonly leader: number | undefined;
  /** A sentence for the operator. */
  readonly message: string;
}
