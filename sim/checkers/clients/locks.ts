import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import { typeOfTxn } from "../../observe/membership-txn.ts";
import type { Checker, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/**
 * The guarantee of the leases: a session never expires while its client considers itself connected, and so relies on its
 * locks. It holds only while the client's server runs and can reach it.
 */
export class Locks implements Checker {
  readonly name = "locks";
  readonly kinds = ["session", "state", "connectReplied", "committed"] as const;
  readonly #sessions = new Map<string, string>();
  readonly #connected = new Set<string>();
  readonly #servers = new Map<string, number>();
  readonly #reaches: (client: string, server: number) => boolean;
  /** The number of sessions that have expired. */
  expired = 0;

  /** @param reaches whether a client would see a server close its connection */
  constructor(reaches: (client: string, server: number) => boolean = () => true) {
    this.#reaches = reaches;
  }

  see(seen: Observation): string | undefined {
    if (seen.kind === "connectReplied") this.#servers.set(seen.client, seen.server);
    if (seen.kind === "session") this.#sessions.set(seen.client, seen.session);
    if (seen.kind === "state" && seen.state === "connected") this.#connected.add(seen.client);
    else if (seen.kind === "state") this.#connected.delete(seen.client);
    if (seen.kind !== "committed") return undefined;
    for (const { zxid, bytes } of seen.txns) {
      if (typeOfTxn(bytes) !== OpCode.closeSession) continue;
      const { clientId, cxid } = decodeTxn(bytes).header;
      // A close that the client requested carries the client's xid.
      if (cxid !== 0) continue;
      this.expired++;
      const holder = [...this.#connected].find((client) => this.#sessions.get(client) === clientId.key);
      if (holder !== undefined && this.#reaches(holder, this.#servers.get(holder)!))
        return `${show(zxid)} expires the session of ${holder}, which is still connected`;
    }
    return undefined;
  }
}
