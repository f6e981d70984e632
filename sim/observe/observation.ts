import type { ClientState, WatchEvent } from "../../src/client/types.ts";
import type { Database } from "../../src/core/tree/database.ts";
import type { Stat } from "../../src/protocol/records/data.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import type { ConnectExchange, SeenReply, ServingMode } from "./client-exchange.ts";
import type { DurableState } from "./durable-view.ts";
import type { QuorumRule } from "./quorum-rule.ts";
import type { SeenNotification, SeenPacket } from "./quorum-stream.ts";
import type { KnownTxn, TxnHistory } from "./txn-history.ts";

/** One quorum connection, opened by the learner. */
export interface ObservedLearnerLink {
  readonly id: number;
  readonly learner: number;
  readonly leader: number;
  /** Whether `leader` is really an observer master, a follower that serves an observer (quorum-protocol 3.16). */
  readonly isRelayed: boolean;
}

/** What a request has shown of a znode. The fields that the request does not return are missing. */
export interface PipelinedResult {
  readonly path: string;
  readonly isWrite: boolean;
  /** Null if the znode does not exist. */
  readonly stat: Stat | null;
  readonly data?: string;
  /** The sorted names, separated by commas. */
  readonly children?: string;
}

/** An event that can be observed from outside the servers. */
export type Observation =
  /** A server hands a packet to the network. */
  | {
      readonly kind: "sent" | "arrived";
      readonly link: ObservedLearnerLink;
      readonly isFromLeader: boolean;
      readonly packet: SeenPacket;
    }
  /** One side has closed the link. */
  | { readonly kind: "linkClosed"; readonly link: ObservedLearnerLink; readonly isAtLeader: boolean }
  | {
      readonly kind: "voted";
      readonly from: number;
      readonly to: number;
      readonly notification: SeenNotification;
    }
  /** A record has become durable. */
  | {
      readonly kind: "logged";
      readonly server: number;
      readonly zxid: Zxid;
      readonly previous: Zxid | undefined;
      readonly bytes: Uint8Array;
    }
  /** Something other than a record has become durable: an epoch, a snapshot or a directory entry. */
  | { readonly kind: "durable"; readonly server: number }
  /** A server process has started. */
  | { readonly kind: "started"; readonly server: number }
  /** The disk of a stopped server is about to be replaced by an empty one. */
  | { readonly kind: "emptied"; readonly server: number }
  /** An operator has written the configuration of a stopped server. */
  | { readonly kind: "configured"; readonly server: number }
  /** Files of a stopped server have been damaged, or an operator has put them back from a backup. */
  | { readonly kind: "damaged" | "putBack"; readonly server: number }
  /** The newest snapshot of a stopped server has been damaged. The server may recover from an older one. */
  | { readonly kind: "snapshotDamaged"; readonly server: number }
  /** An operator has changed the password with which a stopped server logs in to the others. */
  | { readonly kind: "password"; readonly server: number; readonly isRight: boolean }
  /** A server's metrics by name, after the faults. */
  | { readonly kind: "measured"; readonly server: number; readonly values: ReadonlyMap<string, number> }
  /** A server has failed to start from its data. */
  | {
      readonly kind: "refused";
      readonly server: number;
      readonly reason: string;
      readonly isExpected: boolean;
    }
  | { readonly kind: "ended"; readonly server: number }
  /** A server has exited by itself. It is excused if a disk fault was injected. */
  | {
      readonly kind: "failed";
      readonly server: number;
      readonly reason: string;
      readonly isExpected: boolean;
    }
  /** A server sends bytes to a client. */
  | { readonly kind: "served"; readonly server: number; readonly as: ServingMode }
  /** A server writes its reply to a client's handshake or request. */
  | {
      readonly kind: "connectReplied";
      readonly server: number;
      readonly client: string;
      readonly exchange: ConnectExchange;
    }
  | { readonly kind: "replied"; readonly server: number; readonly client: string; readonly reply: SeenReply }
  /** The history has marked these txns as committed. */
  | { readonly kind: "committed"; readonly txns: readonly KnownTxn[] }
  /** A client's write of `data` to `path` was acknowledged with this zxid. */
  | {
      readonly kind: "acknowledged";
      readonly client: string;
      readonly zxid: Zxid;
      readonly path: string;
      readonly data: string | null;
    }
  /** A client got a reply of any kind on a session; `zxid` is what the server had applied by then. */
  | { readonly kind: "answered"; readonly client: string; readonly session: string; readonly zxid: Zxid }
  /** A client reports a state change. */
  | { readonly kind: "state"; readonly client: string; readonly state: ClientState }
  /** A client has died or is frozen for good. `activeAtMs` tells when its kernel last sent or accepted bytes. */
  | {
      readonly kind: "died";
      readonly client: string;
      readonly session: string;
      readonly timeoutMs: number;
      readonly activeAtMs: () => number;
    }
  /** A client has abandoned a handshake with these requests behind it, and reconnects before that close has arrived. */
  | { readonly kind: "closeDelayed"; readonly session: string; readonly xids: readonly number[] }
  /** A client has a new session. */
  | { readonly kind: "session"; readonly client: string; readonly session: string }
  /** A read has returned this mzxid and set a watch on the znode. */
  | { readonly kind: "watched"; readonly client: string; readonly path: string; readonly mzxid: Zxid }
  | { readonly kind: "notified"; readonly client: string; readonly path: string }
  /** A read without a watch has returned this mzxid. */
  | { readonly kind: "read"; readonly client: string; readonly path: string; readonly mzxid: Zxid }
  /** The results of requests that a client has sent at once, in their order. */
  | { readonly kind: "pipelined"; readonly client: string; readonly results: readonly PipelinedResult[] }
  /** A client's recursive watch has delivered an event. Without one, it has reported a gap. */
  | { readonly kind: "streamed"; readonly client: string; readonly event: WatchEvent | undefined }
  /** The quiet period begins. These sessions have live clients and must not expire. */
  | { readonly kind: "faultsEnded"; readonly sessions: readonly string[] }
  /** All effects of the faults are over. These clients must stay connected from now on. */
  | { readonly kind: "steady"; readonly clients: readonly string[] }
  /** Any steady period is over. */
  | { readonly kind: "faultsResumed" }
  /** The sessions of dead clients should have expired by now, so only these sessions may remain. */
  | { readonly kind: "quiescent"; readonly sessions: readonly string[] }
  /** A server's final in-memory state, after the faults. */
  | { readonly kind: "settled"; readonly server: number; readonly database: Database }
  /** One line of the log of a client whose session can move. */
  | { readonly kind: "clientLogLine"; readonly client: string; readonly message: string }
  /** One line of a server's log. */
  | { readonly kind: "logLine"; readonly server: number; readonly level: string; readonly message: string };

/** The shared state that checkers can inspect. */
export interface Facts {
  readonly nowMs: number;
  /** The quorum rule of the committed configuration. */
  readonly rule: QuorumRule;
  durable(server: number): DurableState;
  readonly history: TxnHistory;
  /** The result of applying all committed txns to an empty tree. */
  readonly expected: Database;
  /** Marks all txns up to `zxid` as committed. Returns an error message if that contradicts the history. */
  commit(zxid: Zxid): string | undefined;
}

/** Checks one property against the stream of observations. */
export interface Checker {
  /** The checker's name, which matches its file name. */
  readonly name: string;
  /** The kinds of observation that it receives; all by default. Skipping the others makes runs faster. */
  readonly kinds?: readonly Observation["kind"][];
  /** Returns a description of the violation, or undefined if the property holds. */
  see(seen: Observation, facts: Facts): string | undefined;
}
