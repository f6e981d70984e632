import { invariant, unreachable } from "../../base/invariant.ts";
import type { Instant } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ElectionVote, PeerState } from "../election/vote.ts";
import type { ServerStats } from "../pipeline/accounting/server-stats.ts";
import type { ServerMachine } from "../pipeline/server-machine.ts";
import type { QuorumView } from "../quorum/quorum-view.ts";
import type { ConnectionOutput, FrameReceived, Input } from "../ready.ts";
import type { Database } from "../tree/database.ts";
import type { LeasePromises } from "./leases/lease-promises.ts";
import type { History } from "./lineage/lineage.ts";
import type { LineageTracker } from "./lineage/lineage-tracker.ts";
import type { SafetyStatus } from "./lineage/safety-status.ts";
import { rootSampleOf } from "./lineage/tree-evidence.ts";
import { PeerContext } from "./peer-context.ts";
import type { PeerInput, PeerReady } from "./peer-io.ts";
import type { PeerOptions } from "./peer-options.ts";
import type { PeerStats } from "./peer-stats.ts";
import type { Role } from "./role.ts";
import { Roles } from "./roles.ts";
import { UnservedClients } from "./unserved-clients.ts";

const NEVER = Number.POSITIVE_INFINITY;

/**
 * A member of an ensemble (quorum-protocol 0.1). It looks for a leader, then leads, follows or observes, and then looks
 * again. Like all of the core it is pure, synchronous and deterministic. See `roles.ts` for the transitions.
 *
 * This class is the entry point for the host (`server/ensemble/member.ts`). It passes inputs about clients to the
 * server or, during an election, to the hold that keeps those clients connected (`client-hold.ts`). It passes inputs
 * about other servers to `Roles` and the current role.
 */
export class Peer {
  readonly #context: PeerContext;
  readonly #roles: Roles;
  readonly #unserved: UnservedClients;

  constructor(options: PeerOptions) {
    this.#context = new PeerContext(options);
    this.#roles = new Roles(this.#context);
    this.#unserved = new UnservedClients(options.server.sessionlessCnxnTimeoutMs);
  }

  get database(): Database {
    return this.#context.database;
  }

  /** The machine that serves clients, or null while this member does not serve. */
  get server(): ServerMachine | null {
    return this.#context.server;
  }

  get stats(): ServerStats {
    return this.#context.stats;
  }

  /** The statistics that only a member of an ensemble has. */
  get peerStats(): PeerStats {
    return this.#context.peerStats;
  }

  /** This voter's promises to delay the expiry of sessions (`leases/lease-promises.ts`). */
  get promises(): LeasePromises {
    return this.#context.promises;
  }

  get role(): Role | null {
    return this.#roles.current;
  }

  /** The state as notifications report it. */
  get state(): PeerState {
    return this.role?.state ?? "looking";
  }

  get isServing(): boolean {
    return this.role?.isServing ?? false;
  }

  /** Whether this member is keeping its clients while it waits for the next leader. */
  get isHolding(): boolean {
    return this.#context.hold.isActive;
  }

  get leaderSid(): number | undefined {
    return this.role?.leaderSid;
  }

  /** The vote with which this server replies to peers that look for a leader. */
  get vote(): ElectionVote | undefined {
    return this.#roles.vote;
  }

  get view(): QuorumView {
    return this.#context.view;
  }

  get acceptedEpoch(): number {
    return this.#context.acceptedEpoch;
  }

  get currentEpoch(): number {
    return this.#context.currentEpoch;
  }

  get lastZxid(): Zxid {
    return this.#context.lastZxid;
  }

  get lineage(): LineageTracker | undefined {
    return this.#context.lineage;
  }

  /** Set while this member does not serve in order to protect data (`lineage/safety-status.ts`). */
  get safety(): SafetyStatus | undefined {
    return this.#context.lineage?.status(this.sid);
  }

  /** This member's history, as its votes describe it to the others. Undefined while its data is being replaced. */
  get history(): History | undefined {
    if (this.#context.isDatabaseLost) return undefined;
    const { isDamaged, history, votingZxid, database } = this.#context;
    return isDamaged ? history : { ...history, lastZxid: votingZxid, root: rootSampleOf(database) };
  }

  get isDamaged(): boolean {
    return this.#context.isDamaged;
  }

  get sid(): number {
    return this.#context.sid;
  }

  /** Handles one input. `now` must never go back. The resulting actions come from {@link takeReady}. */
  step(input: PeerInput, now: Instant): void {
    const context = this.#context;
    context.turn.set(now);
    context.server?.at(now);
    context.hold.at(now);
    this.#handle(input, now);
    context.hold.settle();
    this.#roles.settle();
  }

  takeReady(): PeerReady {
    const { lineage, lastZxid, durable } = this.#context;
    // Everything in a serving member's tree is committed. The record of that covers only what is also on this disk.
    if (this.isServing) lineage?.served(Math.min(lastZxid, durable) as Zxid, this.#context.database);
    return this.#context.peerOutbox.take(this.#context.outbox.take());
  }

  reuse(output: ConnectionOutput): void {
    this.#context.outbox.reuse(output);
  }

  get nextDeadline(): number {
    return Math.min(
      this.#context.server?.nextDeadline ?? NEVER,
      this.#context.oracle?.nextDeadline ?? NEVER,
      this.#context.hold.nextDeadline,
      this.#roles.nextDeadline,
      this.#unserved.nextDeadline,
    );
  }

  #handle(input: PeerInput, now: Instant): void {
    const context = this.#context;
    const { role } = this;
    switch (input.kind) {
      case "connectionOpened":
        if (context.server === null || !this.#takesClients) this.#unserved.opened(input, context.nowMs);
        else context.server.step(input, now);
        break;
      case "frame":
        this.#frame(input, now);
        break;
      case "closeConnection":
        if (this.#unserved.take(input.connection)) context.outbox.reject(input.connection);
        else this.#toClients(input, now);
        break;
      case "connectionClosed":
        if (!this.#unserved.take(input.connection)) this.#toClients(input, now);
        break;
      case "endSession":
      case "stopAnnounced":
      case "inputUnread":
      case "leaving":
      case "nextTurn":
      case "outputBlocked":
      case "outputChecked":
      case "outputTaken":
      case "ticketChecked":
        this.#toClients(input, now);
        break;
      case "persisted":
        context.persisted(input.zxid);
        context.server?.step(input, now);
        this.role?.persisted();
        break;
      case "tick":
        this.#tick(now);
        break;
      case "notification":
        this.#roles.notified(input.from, input.payload);
        break;
      case "peerUnreachable":
        this.#roles.unreachable(input.peer);
        break;
      case "oracleChecked":
        context.oracle?.checked(input.isGranted);
        this.#roles.oracleChecked();
        break;
      case "flushProbed":
        this.#roles.flushProbed();
        break;
      case "linkAccepted":
        if (role === null) context.peerOutbox.close(input.link);
        else role.linkAccepted(input);
        break;
      case "linkUp":
        if (role === null) context.peerOutbox.close(input.link);
        else role.linkUp(input.link);
        break;
      case "linkDown":
        this.#roles.linkDown(input.link, input.reason);
        break;
      case "linkProgress":
        role?.linkProgress(input.link);
        break;
      case "packet":
        role?.packet(input.link, input.packet);
        break;
      case "snapshotReceived":
        role?.snapshotReceived?.(input);
        break;
      case "snapshotSent":
        role?.snapshotSent?.(input.link);
        break;
      case "restoreOffered":
        this.#roles.restore(input.database);
        break;
      case "repairReady":
        this.#roles.repairReady();
        break;
      case "revote":
        this.#roles.revote(input);
        break;
      case "candidateRequired":
        this.#roles.requireCandidate(input.zxid);
        break;
      case "transferRequested":
        this.#roles.transfer(input.successor);
        break;
      case "stopping":
        context.isStopping = true;
        break;
      case "halt":
        this.#roles.halt(input.reason);
        break;
      case "resume":
        this.#roles.resume();
        break;
      case "logInspected":
        role?.logInspected?.(input);
        break;
      case "epochsStored":
        context.stored();
        role?.epochsStored(input.current);
        break;
      case "snapshotInstalled":
        context.jobDone(input.zxid);
        if (context.isDamaged) context.repaired(context.currentEpoch);
        this.#roles.jobDone(input);
        break;
      case "recovered":
        context.jobDone(input.lastZxid);
        context.extent = input.extent;
        if (input.repairedEpoch !== undefined) context.repaired(input.repairedEpoch);
        this.#roles.jobDone(input);
        break;
      case "truncateRejected":
      case "logRoomMade":
        context.jobDone(undefined);
        this.#roles.jobDone(input);
        break;
      default:
        unreachable(input, "input");
    }
  }

  #frame(input: FrameReceived, now: Instant): void {
    const { ensemble, hold, outbox, server } = this.#context;
    const opened = this.#unserved.take(input.connection);
    if (opened !== undefined) {
      // The connection was opened while this member did not serve. If the member holds clients through elections, the
      // connection joins the hold, or goes to the server that has started since. Otherwise it is closed, as in Apache.
      const isAccepted = server === null ? hold.isActive : ensemble.holdTimeMs > 0 && this.#takesClients;
      if (!isAccepted) {
        outbox.reject(input.connection);
        return;
      }
      this.#toClients(opened, now);
    }
    this.#toClients(input, now);
  }

  #toClients(input: Input, now: Instant): void {
    const { hold, server } = this.#context;
    if (server === null) hold.step(input);
    else server.step(input, now);
  }

  get #takesClients(): boolean {
    return this.role?.state !== "leading" || this.#context.ensemble.leaderServes;
  }

  #tick(now: Instant): void {
    const context = this.#context;
    context.oracle?.tick();
    this.#roles.tick();
    this.#toClients({ kind: "tick" }, now);
    for (const connection of this.#unserved.takeSilent(context.nowMs)) context.outbox.reject(connection);
  }

  /** Checks the relations between the fields of all parts. The simulator and tests call it after each step. */
  checkInvariants(): void {
    const { hold, server } = this.#context;
    const isMemberServing = server !== null && server.role !== "read-only";
    invariant(
      isMemberServing === this.isServing,
      "the role and its server disagree on whether clients are served",
    );
    invariant(server === null || !hold.isActive, "clients are held and served at once");
    this.#context.checkInvariants();
    this.#roles.checkInvariants();
    hold.checkInvariants();
    server?.checkInvariants();
  }
}
