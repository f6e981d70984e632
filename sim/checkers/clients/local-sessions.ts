import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import type { SessionKind } from "../../modes/mode.ts";
import type { ConnectExchange } from "../../observe/client-exchange.ts";
import { typeOfTxn } from "../../observe/membership-txn.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

interface Home {
  readonly server: number;
  /** When the server that created the session stopped, or Infinity if it still runs. */
  overAtMs: number;
}

/**
 * quorum-protocol 4.7: a local session is valid only on the server that created it, and only while that process runs.
 * A txn may make an existing local session global if upgrading is enabled. Only global sessions are closed by a txn.
 */
export class LocalSessions implements Checker {
  readonly name = "local-sessions";
  readonly kinds = ["logged", "ended", "connectReplied"] as const;
  readonly #kind: SessionKind;
  readonly #homes = new Map<string, Home>();
  /** Sessions whose createSession txn is on at least one disk. */
  readonly #global = new Set<string>();

  constructor(kind: SessionKind) {
    this.#kind = kind;
  }

  see(seen: Observation, facts: Facts): string | undefined {
    switch (seen.kind) {
      case "logged":
        return this.#logged(seen.zxid, seen.bytes);
      case "connectReplied":
        return seen.exchange.isReadOnly ? undefined : this.#connectReplied(seen.server, seen.exchange, facts);
      case "ended":
        this.#stopped(seen.server, facts);
        return undefined;
      default:
        return undefined;
    }
  }

  #logged(zxid: Parameters<typeof show>[0], bytes: Uint8Array): string | undefined {
    const type = typeOfTxn(bytes);
    if (type !== OpCode.createSession && type !== OpCode.closeSession) return undefined;
    const { key } = decodeTxn(bytes).header.clientId;
    if (this.#global.has(key)) return undefined;
    if (type === OpCode.closeSession) return `${show(zxid)} closes session ${key}, which no txn has made`;
    this.#global.add(key);
    if (this.#kind === "global") return undefined;
    if (this.#kind === "refusing") return `${show(zxid)} makes session ${key}, and sessions are local`;
    return this.#homes.has(key) ? undefined : `${show(zxid)} makes session ${key} global, which nobody had`;
  }

  #connectReplied(
    server: number,
    { requested, session }: ConnectExchange,
    { nowMs }: Facts,
  ): string | undefined {
    if (session === undefined || this.#global.has(session)) return undefined;
    if (this.#kind === "global") return `server ${server} gives session ${session}, which no txn has made`;
    const home = this.#homes.get(session);
    if (requested.session !== session) {
      if (home !== undefined)
        return `server ${server} gives session ${session}, which server ${home.server} has given`;
      this.#homes.set(session, { server, overAtMs: Number.POSITIVE_INFINITY });
      return undefined;
    }
    if (home?.server === server && home.overAtMs >= nowMs) return undefined;
    const where = home === undefined ? "nobody" : `server ${home.server}`;
    return `server ${server} continues session ${session}, which is local and was made by ${where}, not by what serves here now`;
  }

  #stopped(server: number, { nowMs }: Facts): void {
    for (const home of this.#homes.values())
      if (home.server === server) home.overAtMs = Math.min(home.overAtMs, nowMs);
  }
}
