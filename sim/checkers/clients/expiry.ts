import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import type { Checker, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** quorum-protocol 3.12: the session of a connected client does not expire. Checked only while there are no faults. */
export class Expiry implements Checker {
  readonly name = "expiry";
  readonly kinds = ["committed", "faultsEnded"] as const;
  #living: ReadonlySet<string> = new Set();

  see(seen: Observation): string | undefined {
    if (seen.kind === "faultsEnded") this.#living = new Set(seen.sessions);
    if (seen.kind !== "committed" || this.#living.size === 0) return undefined;
    for (const { zxid, bytes } of seen.txns) {
      const { header, body } = decodeTxn(bytes);
      if (body.type !== OpCode.closeSession || !this.#living.has(header.clientId.key)) continue;
      return `${show(zxid)} closes session ${header.clientId.key}, whose client is there`;
    }
    return undefined;
  }
}
