import type { Client } from "../../client/index.ts";
import type { KnownZnode } from "../shared/writes.ts";

type GuardedCall = "vote" | "decide" | "forget";

/** Whether a znode belongs to a later transaction than the one that the call was made for. */
export type IsSuccessor = (znode: KnownZnode) => boolean;

/**
 * While a call of a two-phase commit waits for a connection, the next transaction can begin on the same path. A vote
 * would then commit a proposal that its site never saw. If the object has seen its own transaction, anything created
 * after the client's last reply is such a successor. Otherwise the call cannot tell, and acts on what it finds.
 */
export class TransactionGuard {
  readonly #client: Client;
  /** The calls that are still to come in the transaction that the object has seen. */
  #bound = new Set<GuardedCall>();

  constructor(client: Client) {
    this.#client = client;
  }

  bind(): void {
    this.#bound = new Set(["vote", "decide", "forget"]);
  }

  /** A program may use its object for the next transaction without reading that first. */
  unbind(...calls: GuardedCall[]): void {
    for (const call of calls) this.#bound.delete(call);
  }

  run<T>(call: GuardedCall, work: (isSuccessor: IsSuccessor) => Promise<T>): Promise<T> {
    if (!this.#bound.has(call)) return work(() => false);
    const client = this.#client;
    let seenZxid = client.state === "connected" ? undefined : client.lastZxid;
    const stopListening = client.on("state", () => (seenZxid ??= client.lastZxid));
    return work(({ stat }) => seenZxid !== undefined && stat.czxid > seenZxid).finally(stopListening);
  }
}
