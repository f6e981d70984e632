import { invariant } from "../../../base/invariant.ts";
import { shortLivedWriter } from "../../../protocol/short-lived.ts";
import { type LoggedTxn, writeTxn } from "../../../protocol/txn.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { LogEntry } from "../../ready.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { Broadcast } from "./broadcast.ts";

/** The {@link Broadcast} of a standalone server: a txn is committed as soon as it is durable on the local disk. */
export class QuorumOfOne implements Broadcast {
  readonly #outbox: Outbox;
  #proposed: Zxid;
  #committed: Zxid;

  /** @param start the last zxid of the recovered database */
  constructor(outbox: Outbox, start: Zxid) {
    this.#outbox = outbox;
    this.#proposed = start;
    this.#committed = start;
  }

  get committed(): Zxid {
    return this.#committed;
  }

  get proposed(): Zxid {
    return this.#proposed;
  }

  propose({ header, body, digest }: LoggedTxn, bytesExpected: number): LogEntry {
    const { zxid } = header;
    invariant(zxid > this.#proposed, () => `proposal ${zxid} after ${this.#proposed}`);
    this.#proposed = zxid;
    const writer = shortLivedWriter(bytesExpected);
    const start = writer.length;
    writeTxn(writer, header, body, digest);
    const entry = { zxid, bytes: writer.range(start) };
    this.#outbox.append(entry);
    return entry;
  }

  persisted(zxid: Zxid): void {
    invariant(
      zxid <= this.#proposed,
      () => `persisted(${zxid}) before it was proposed (last is ${this.#proposed})`,
    );
    if (zxid > this.#committed) this.#committed = zxid;
  }
}
