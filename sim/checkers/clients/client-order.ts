import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/**
 * client-protocol 8.2: a client never sees an older version of a znode than it has already read, even on another server
 * or in a new session. The exception is a change that is never committed, which a read-only server can show because it
 * serves everything in its log.
 */
export class ClientOrder implements Checker {
  readonly name = "client-order";
  readonly kinds = ["committed", "answered", "watched", "read"] as const;
  readonly #last = new Map<string, Zxid>();
  /** The latest change that was read, by client and path. */
  readonly #shown = new Map<string, Zxid>();
  /**
   * Changes that a client saw and that then disappeared, each with the error to report if it is committed after all.
   */
  readonly #takenBack = new Map<Zxid, string>();

  see(seen: Observation, { history }: Facts): string | undefined {
    switch (seen.kind) {
      case "answered": {
        const last = this.#last.get(seen.client);
        this.#last.set(seen.client, seen.zxid);
        if (last === undefined || seen.zxid >= last) return undefined;
        const problem = `${seen.client}: an answer as of ${show(seen.zxid)} behind one as of ${show(last)}`;
        if (!history.hasComeToNothing(last)) return problem;
        this.#takenBack.set(last, problem);
        return undefined;
      }
      case "committed":
        return seen.txns.map(({ zxid }) => this.#takenBack.get(zxid)).find((each) => each !== undefined);
      case "read":
      case "watched": {
        const key = `${seen.client} ${seen.path}`;
        const shown = this.#shown.get(key);
        this.#shown.set(key, seen.mzxid);
        if (shown === undefined || seen.mzxid >= shown || !history.isCommitted(shown)) return undefined;
        if (history.isRestoredSince(shown)) return undefined;
        return `${seen.client} reads ${seen.path} as of ${show(seen.mzxid)}, and has read it as of ${show(shown)}`;
      }
      default:
        return undefined;
    }
  }
}
