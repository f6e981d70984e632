import { BULK_WRITES } from "../../../src/protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import { counterOf, type Zxid } from "../../../src/protocol/zxid.ts";
import type { ConnectExchange, SeenReply } from "../../observe/client-exchange.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** Operations that need a quorum. */
const WRITES: ReadonlySet<number> = new Set([
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.deleteContainer,
  OpCode.setData,
  OpCode.setACL,
  OpCode.multi,
  OpCode.check,
  OpCode.reconfig,
  OpCode.sync,
  ...BULK_WRITES,
]);

/**
 * S24, quorum-protocol 4.8: a read-only server serves only clients that allow it, shows exactly the state in its log,
 * accepts no write, and stores no epoch, txn or uncommitted snapshot. Its sessions end with read-only mode: they are
 * never resumed and never appear in a txn.
 */
export class ReadOnly implements Checker {
  readonly name = "read-only";
  readonly kinds = [
    "sent",
    "arrived",
    "logged",
    "durable",
    "started",
    "ended",
    "connectReplied",
    "replied",
    "committed",
  ] as const;
  /** The servers that most recently served in read-only mode, each with its disk contents at that time. */
  readonly #serving = new Map<number, Stored>();
  /** The sessions created in read-only mode, each with its server. */
  readonly #sessions = new Map<string, number>();

  see(seen: Observation, facts: Facts): string | undefined {
    switch (seen.kind) {
      case "started":
      case "ended":
        this.#serving.delete(seen.server);
        return undefined;
      case "sent":
        this.#serving.delete(seen.isFromLeader ? seen.link.leader : seen.link.learner);
        return undefined;
      case "arrived":
        // A new leader stores its epoch before it sends anything, so its read-only mode must count as over already.
        if (!seen.isFromLeader) this.#serving.delete(seen.link.leader);
        return undefined;
      case "connectReplied":
        return this.#connectReplied(seen.server, seen.exchange, facts);
      case "replied":
        return seen.reply.isReadOnly ? replied(seen.server, seen.reply, facts) : undefined;
      case "logged":
        if (!this.#isReadOnly(seen.server, facts)) return undefined;
        return `server ${seen.server} is read-only and logs ${show(seen.zxid)}`;
      case "durable":
        if (!this.#isReadOnly(seen.server, facts)) return undefined;
        return changeOnDisk(seen.server, this.#serving.get(seen.server)!, facts);
      case "committed":
        if (this.#sessions.size === 0) return undefined;
        for (const { zxid, bytes } of seen.txns) {
          const { key } = decodeTxn(bytes).header.clientId;
          if (this.#sessions.has(key))
            return `${show(zxid)} is of session ${key}, which server ${this.#sessions.get(key)} made read-only`;
        }
        return undefined;
      default:
        return undefined;
    }
  }

  /** A reconfig may leave a single voter, which can leave read-only mode without any quorum traffic. */
  #isReadOnly(server: number, facts: Facts): boolean {
    return this.#serving.has(server) && !facts.rule.isQuorum([server]);
  }

  #connectReplied(
    server: number,
    { requested, session, isReadOnly }: ConnectExchange,
    facts: Facts,
  ): string | undefined {
    if (session === undefined) return undefined;
    const home = this.#sessions.get(session);
    if (!isReadOnly) {
      if (home === undefined) return undefined;
      return `server ${server} continues session ${session}, which server ${home} made read-only`;
    }
    if (!requested.allowsReadOnly)
      return `server ${server} is read-only and serves a client that did not ask for it`;
    if (home !== undefined && home !== server)
      return `server ${server} continues session ${session}, which server ${home} made read-only`;
    if (facts.expected.sessions.has(session))
      return `server ${server} is read-only and continues session ${session} of the ensemble`;
    this.#sessions.set(session, server);
    this.#serving.set(server, storedBy(server, facts));
    return undefined;
  }
}

function replied(server: number, { op, err, zxid, mzxid }: SeenReply, facts: Facts): string | undefined {
  if (WRITES.has(op) && err !== ErrorCode.NOTREADONLY)
    return `server ${server} is read-only and answers operation ${op} with ${err}`;
  const disk = facts.durable(server);
  const { history } = facts;
  if (zxid !== disk.lastZxid && history.resolve(zxid) !== history.resolve(disk.lastZxid))
    return `server ${server} is read-only and shows ${show(zxid)}, its disk has ${show(disk.lastZxid)}`;
  if (mzxid === undefined || counterOf(mzxid) === 0 || disk.has(mzxid)) return undefined;
  // The server can also learn a newer configuration from election notifications (quorum-protocol 2.4).
  const txn = history.isCommitted(mzxid) ? history.get(mzxid) : undefined;
  if (txn !== undefined && decodeTxn(txn.bytes).header.type === OpCode.reconfig) return undefined;
  return `server ${server} is read-only and shows what ${show(mzxid)} did, which is not on its disk`;
}

interface Stored {
  readonly epochs: string;
  readonly snapshot: Zxid | undefined;
}

function storedBy(server: number, facts: Facts): Stored {
  const { accepted, current, snapshots } = facts.durable(server);
  return { epochs: `${accepted} ${current}`, snapshot: snapshots?.[0] };
}

function changeOnDisk(server: number, before: Stored, facts: Facts): string | undefined {
  const { epochs, snapshot } = storedBy(server, facts);
  if (epochs !== before.epochs) return `server ${server} is read-only and changes its epochs`;
  if (snapshot === undefined || snapshot === before.snapshot) return undefined;
  // A snapshot of the previous role may still be being written.
  if (counterOf(snapshot) === 0 || facts.history.isCommitted(snapshot)) return undefined;
  return `server ${server} is read-only and writes a snapshot of ${show(snapshot)}, which is not committed`;
}
