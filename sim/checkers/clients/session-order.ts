import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { Checker, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** S22: the zxids in a session's replies never decrease, whichever server replies. */
export class SessionOrder implements Checker {
  readonly name = "session-order";
  readonly kinds = ["answered"] as const;
  readonly #last = new Map<string, Zxid>();

  see(seen: Observation): string | undefined {
    if (seen.kind !== "answered") return undefined;
    const last = this.#last.get(seen.session);
    if (last !== undefined && seen.zxid < last) {
      return `${seen.client}: an answer as of ${show(seen.zxid)} behind one as of ${show(last)}`;
    }
    this.#last.set(seen.session, seen.zxid);
    return undefined;
  }
}
