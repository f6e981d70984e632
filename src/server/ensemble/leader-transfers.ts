import type { MachineEvent } from "../../core/machine-event.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { PeerInput } from "../../core/zab/peer-io.ts";
import type { TransferResult } from "../../core/zab/transfer/transfer-result.ts";

/**
 * Lets an operator's command, or the shutdown of this server, hand the leadership to another member
 * (docs/internals/leader-changes.md#leadership-transfer). The state machine performs such a *transfer*. This class
 * starts one at a time, and turns its result into a promise.
 */
export class LeaderTransfers {
  readonly #peer: Peer;
  readonly #step: (input: PeerInput) => void;
  #pending: Promise<TransferResult> | undefined;
  #resolve: ((result: TransferResult) => void) | undefined;
  #isStopping = false;

  constructor(peer: Peer, step: (input: PeerInput) => void) {
    this.#peer = peer;
    this.#step = step;
  }

  /** Moves the leadership to `successor`, or to any follower that is ready. It never rejects. */
  async request(successor: number | undefined): Promise<TransferResult> {
    if (this.#pending === undefined && !this.#isStopping) return this.#start(successor);
    const message = this.#isStopping ? "this server is stopping" : "another transfer is in progress";
    return { outcome: "rejected", leader: this.#peer.leaderSid, message };
  }

  /** Reports that this server is about to stop. From now on it declines to take over the leadership. */
  beginStop(): void {
    this.#isStopping = true;
    this.#step({ kind: "stopping" });
  }

  /**
   * Transfers the leadership before this server stops, if it is the leader. A transfer that is in progress may fail, so
   * this method waits for it and then checks again. The state machine logs the result.
   */
  async resign(): Promise<void> {
    if (this.#peer.state === "leading") await this.#pending;
    if (this.#peer.state === "leading" && this.#peer.isServing) await this.#start(undefined);
  }

  /** Looks for the result of the pending transfer among the state machine's events of one turn. */
  observe(events: readonly MachineEvent[]): void {
    if (this.#resolve === undefined) return;
    for (const event of events) if (event.kind === "transferEnded") this.#finish(event.result);
  }

  close(): void {
    this.#finish({
      outcome: "failed",
      leader: undefined,
      message: "this server stopped during the transfer",
    });
  }

  #start(successor: number | undefined): Promise<TransferResult> {
    const pending = new Promise<TransferResult>((resolve) => {
      this.#resolve = resolve;
    });
    this.#pending = pending;
    this.#step({ kind: "transferRequested", successor });
    return pending;
  }

  #finish(result: TransferResult): void {
    this.#resolve?.(result);
    this.#pending = this.#resolve = undefined;
  }
}
