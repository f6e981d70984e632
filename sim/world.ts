import type { Log } from "../src/base/ports.ts";
import { Database } from "../src/core/tree/database.ts";
import { PacketType } from "../src/core/zab/packets.ts";
import { counterOf, type Zxid } from "../src/protocol/zxid.ts";
import { ClientExchange } from "./observe/client-exchange.ts";
import { ClientStream } from "./observe/client-stream.ts";
import { DurableView } from "./observe/durable-view.ts";
import { type ClockedMember, LeaseInvariant } from "./observe/lease-invariant.ts";
import { quorumRuleIn } from "./observe/membership-txn.ts";
import type { Checker, Facts, Observation, ObservedLearnerLink } from "./observe/observation.ts";
import { type QuorumRule, quorumRuleOf } from "./observe/quorum-rule.ts";
import { ElectionStream, QuorumStreamTap, type SeenPacket } from "./observe/quorum-stream.ts";
import type { Trace } from "./observe/trace.ts";
import { show, TxnHistory } from "./observe/txn-history.ts";
import type { VirtualDisk } from "./virtual/virtual-disk.ts";
import type { LinkEndpoints, NetworkTap } from "./virtual/virtual-network.ts";

/** The ports of every server. */
export const CLIENT_PORT = 2181;
export const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;
/** The port on which followers serve observers, if that is enabled. */
export const OBSERVER_MASTER_PORT = 2191;

/** A violation that a checker has found. */
export interface Violation {
  readonly checker: string;
  readonly message: string;
  readonly atMs: number;
}

export interface WorldOptions {
  /** The text of the configuration that the ensemble begins with. */
  readonly membership: string;
  readonly checkers: readonly Checker[];
  readonly trace: Trace;
  readonly nowMs: () => number;
}

/** Returns a server's host name, such as `s3` for sid 3. */
export function hostOf(server: number): string {
  return `s${server}`;
}

/** Returns the value of a server's `server.N=` line. */
export function memberAddress(server: number, role: "participant" | "observer"): string {
  return `${hostOf(server)}:${QUORUM_PORT}:${ELECTION_PORT}:${role};${CLIENT_PORT}`;
}

/** Creates a database that reads the txns of every mode as the simulated servers do. */
export function emptyDatabase(): Database {
  return new Database({ hasDigest: true, hasExtendedTypes: true, emulate353TTLNodes: false });
}

function isLearnerPort(port: number): boolean {
  return port === QUORUM_PORT || port === OBSERVER_MASTER_PORT;
}

function serverOf(host: string): number {
  return Number(host.slice(1));
}

const TYPE_NAMES = new Map(Object.entries(PacketType).map(([name, type]) => [type as number, name]));
const STATES = ["LOOKING", "FOLLOWING", "LEADING", "OBSERVING"];

interface LinkState {
  readonly link: ObservedLearnerLink;
  readonly toLeader: QuorumStreamTap;
  readonly toLearner: QuorumStreamTap;
  /** The packets in flight, by direction. */
  readonly under: { readonly leader: SeenPacket[]; readonly learner: SeenPacket[] };
  readonly arrived: { leader: number; learner: number };
}

/**
 * Observes an ensemble from outside and passes the observations to the checkers. It sees the network traffic, the
 * durable contents of the disks and the replies to clients. The servers are unaware of it.
 */
export class World implements Facts, NetworkTap {
  rule: QuorumRule;
  readonly history = new TxnHistory();
  expected = emptyDatabase();
  /** The data of each restore, by the zxid that its leader gave it. */
  readonly #restores = new Map<Zxid, Database>();
  readonly #options: WorldOptions;
  readonly #checkersByKind = new Map<string, readonly Checker[]>();
  readonly #disks = new Map<number, DurableView>();
  readonly #links = new Map<number, LinkState>();
  readonly #elections = new Map<string, ElectionStream>();
  readonly #clients = new Map<number, ClientStream>();
  /** How many connections each client has dialled for its session. */
  readonly #dials = new Map<string, number>();
  readonly #exchanges = new Map<number, ClientExchange>();
  readonly #leases = new LeaseInvariant();
  #violation: Violation | undefined;
  #lastAcknowledged = 0 as Zxid;
  /** The number of syncs started with DIFF, TRUNC and SNAP. */
  readonly syncs = new Map<string, number>();

  constructor(options: WorldOptions) {
    this.#options = options;
    this.rule = quorumRuleOf(options.membership);
  }

  /** The first violation, if any. */
  get violation(): Violation | undefined {
    return this.#violation;
  }

  get nowMs(): number {
    return this.#options.nowMs();
  }

  durable(server: number): DurableView {
    return this.#disks.get(server)!;
  }

  commit(zxid: Zxid): string | undefined {
    const txns = this.history.commit(zxid);
    if (typeof txns === "string") return txns;
    if (txns.length === 0) return undefined;
    for (const txn of txns) {
      const restored = this.#restores.get(txn.zxid);
      if (restored === undefined) this.expected.replay(txn.bytes);
      else this.expected = restored;
    }
    this.see({ kind: "committed", txns });
    for (const { bytes } of txns) this.rule = quorumRuleIn(bytes) ?? this.rule;
    return undefined;
  }

  /**
   * Passes an observation to every checker. Only the first violation is kept, because later ones may result from it.
   */
  see(seen: Observation): void {
    if (seen.kind === "acknowledged" && seen.zxid > this.#lastAcknowledged)
      this.#lastAcknowledged = seen.zxid;
    for (const checker of this.#checkersOf(seen.kind)) {
      if (this.#violation !== undefined) return;
      const message = checker.see(seen, this);
      if (message !== undefined) this.fail(checker.name, message);
    }
  }

  #checkersOf(kind: Observation["kind"]): readonly Checker[] {
    let checkers = this.#checkersByKind.get(kind);
    if (checkers === undefined) {
      checkers = this.#options.checkers.filter(({ kinds }) => kinds?.includes(kind) ?? true);
      this.#checkersByKind.set(kind, checkers);
    }
    return checkers;
  }

  /** Promises are not observable from outside, so this reads the members' state. */
  checkLeases(members: readonly ClockedMember[]): void {
    const violation = this.#leases.check(members);
    if (violation !== undefined) this.fail("leases", violation);
  }

  fail(checker: string, message: string): void {
    if (this.#violation !== undefined) return;
    this.#violation = { checker, message, atMs: this.nowMs };
    this.#options.trace.logEvent("VIOLATION", `${checker}: ${message}`);
  }

  /** Sets the disk to observe for a server. */
  useDisk(server: number, disk: VirtualDisk): void {
    const known = this.#disks.get(server);
    if (known !== undefined) known.use(disk);
    else {
      this.#disks.set(
        server,
        new DurableView(disk, ({ zxid, previous, bytes }) =>
          this.see({ kind: "logged", server, zxid, previous, bytes }),
        ),
      );
    }
  }

  /** Called when the durable contents of a server's disk change. */
  becameDurable(server: number): void {
    const disk = this.#disks.get(server);
    if (disk === undefined) return;
    disk.refresh();
    this.see({ kind: "durable", server });
  }

  /** Called after damage to files that a stopped server needs for its next start. */
  damaged(server: number): void {
    this.durable(server).freeze();
    this.see({ kind: "damaged", server });
  }

  /** Called when an operator has undone that damage. */
  putBack(server: number): void {
    this.durable(server).thaw();
    this.see({ kind: "putBack", server });
  }

  /** Called when a leader begins a restore. `database` becomes the expected data if that zxid is committed. */
  restoreProposed(leader: number, zxid: Zxid, database: Database): void {
    database.tree.lastProcessedZxid = zxid;
    this.#restores.set(zxid, database);
    // A leader that is a quorum by itself has sent no packet that shows where its epoch began.
    const previous = counterOf(zxid) === 1 ? this.durable(leader).lastZxid : undefined;
    const contradiction = this.history.addRestore(zxid, previous);
    if (contradiction !== undefined) this.fail("log-agreement", contradiction);
  }

  /** Called when a client dials for its session. It ignores its previous connection, even if that stays open. */
  clientDialled(client: string): void {
    this.#dials.set(client, (this.#dials.get(client) ?? 0) + 1);
  }

  /** Creates the logger for a server. */
  log(server: number): Log {
    const line = (level: string) => (fields: object, message: string) => {
      const { trace } = this.#options;
      const detail = trace.isRead && Object.keys(fields).length > 0 ? ` ${JSON.stringify(fields)}` : "";
      trace.logEvent(hostOf(server), `${level}: ${message}`, detail);
      this.see({ kind: "logLine", server, level, message });
    };
    return {
      debug: line("debug"),
      info: line("info"),
      warn: line("warn"),
      error: line("error"),
      fatal: line("fatal"),
    };
  }

  // NetworkTap

  opened(info: LinkEndpoints): void {
    this.#options.trace.note(1, info.id, info.port);
    if (isLearnerPort(info.port)) this.#openLink(info);
  }

  wrote(info: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void {
    this.#options.trace.note(2, info.id, byDialer ? 1 : 0, bytes.length, bytes[bytes.length - 1]!);
    if (isLearnerPort(info.port)) {
      const { toLeader, toLearner } = this.#links.get(info.id)!;
      (byDialer ? toLeader : toLearner).push(bytes);
    } else if (info.port === ELECTION_PORT) this.#election(info, byDialer).push(bytes);
    else if (bytes.length > 0) this.#wroteToClient(info, byDialer, bytes);
  }

  delivered(info: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void {
    this.#options.trace.note(3, info.id, byDialer ? 1 : 0, bytes.length);
    if (isLearnerPort(info.port)) this.#arrived(info, byDialer, bytes.length);
    else if (info.port === CLIENT_PORT && !byDialer) this.#client(info).push(bytes);
  }

  closed(info: LinkEndpoints, atDialer: boolean): void {
    this.#options.trace.note(4, info.id, atDialer ? 1 : 0);
    const state = this.#links.get(info.id);
    if (state !== undefined) this.see({ kind: "linkClosed", link: state.link, isAtLeader: !atDialer });
  }

  #openLink(info: LinkEndpoints): void {
    const link = {
      id: info.id,
      learner: serverOf(info.from),
      leader: serverOf(info.to),
      isRelayed: info.port === OBSERVER_MASTER_PORT,
    };
    const under = { leader: [] as SeenPacket[], learner: [] as SeenPacket[] };
    const seen = (isFromLeader: boolean) => (packet: SeenPacket) => {
      (isFromLeader ? under.learner : under.leader).push({
        type: packet.type,
        zxid: packet.zxid,
        data: null,
        endsAt: packet.endsAt,
      });
      this.#reportPacket(link, isFromLeader, packet);
      this.#countSync(link, packet);
      this.see({ kind: "sent", link, isFromLeader, packet });
    };
    this.#links.set(info.id, {
      link,
      toLeader: new QuorumStreamTap(seen(false)),
      toLearner: new QuorumStreamTap(seen(true)),
      under,
      arrived: { leader: 0, learner: 0 },
    });
  }

  #countSync({ isRelayed }: ObservedLearnerLink, { type }: SeenPacket): void {
    if (type !== PacketType.DIFF && type !== PacketType.TRUNC && type !== PacketType.SNAP) return;
    const name = `${TYPE_NAMES.get(type)!}${isRelayed ? " by an observer master" : ""}`;
    this.syncs.set(name, (this.syncs.get(name) ?? 0) + 1);
  }

  #reportPacket(
    { learner, leader }: ObservedLearnerLink,
    isFromLeader: boolean,
    { type, zxid }: SeenPacket,
  ): void {
    const { trace } = this.#options;
    if (!trace.isRead || type === PacketType.PING) return;
    const [from, to] = isFromLeader ? [leader, learner] : [learner, leader];
    trace.tell(hostOf(from), `-> ${hostOf(to)} ${TYPE_NAMES.get(type) ?? type} ${show(zxid)}`);
  }

  #arrived(info: LinkEndpoints, byDialer: boolean, count: number): void {
    const { link, under, arrived } = this.#links.get(info.id)!;
    const to = byDialer ? "leader" : "learner";
    arrived[to] += count;
    const packets = under[to];
    while (packets.length > 0 && packets[0]!.endsAt <= arrived[to]) {
      this.see({ kind: "arrived", link, isFromLeader: !byDialer, packet: packets.shift()! });
    }
  }

  #election(info: LinkEndpoints, byDialer: boolean): ElectionStream {
    const key = `${info.id}${byDialer ? ">" : "<"}`;
    let stream = this.#elections.get(key);
    if (stream !== undefined) return stream;
    const [from, to] = byDialer ? [info.from, info.to] : [info.to, info.from];
    stream = new ElectionStream(byDialer, (notification) => {
      const { state, leader, zxid, round, peerEpoch } = notification;
      const { trace } = this.#options;
      if (trace.isRead) {
        trace.tell(
          from,
          `~> ${to} ${STATES[state]}: leader ${leader}, ${show(zxid)}, epoch ${peerEpoch}, round ${round}`,
        );
      }
      this.see({ kind: "voted", from: serverOf(from), to: serverOf(to), notification });
    });
    this.#elections.set(key, stream);
    return stream;
  }

  #wroteToClient(info: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void {
    const server = serverOf(info.to);
    const client = info.from;
    let exchange = this.#exchanges.get(info.id);
    if (exchange === undefined) {
      exchange = new ClientExchange({
        connectReplied: (exchange) => this.see({ kind: "connectReplied", server, client, exchange }),
        replied: (reply) =>
          this.see({ kind: "replied", server, client, reply: { ...reply, connection: info.id } }),
        lastAcknowledged: () => this.#lastAcknowledged,
      });
      this.#exchanges.set(info.id, exchange);
    }
    if (byDialer) exchange.request(bytes);
    else {
      exchange.reply(bytes);
      this.see({ kind: "served", server, as: exchange.servingMode });
    }
  }

  #client(info: LinkEndpoints): ClientStream {
    let stream = this.#clients.get(info.id);
    if (stream === undefined) {
      const exchange = this.#exchanges.get(info.id)!;
      const dials = this.#dials.get(info.from);
      stream = new ClientStream((session, zxid, xid) => {
        if (exchange.saslXids.has(xid) || this.#dials.get(info.from) !== dials) return;
        const client = exchange.isRollbackCheck ? `${info.from}'s check ${session}` : info.from;
        this.see({ kind: "answered", client, session, zxid });
      });
      this.#clients.set(info.id, stream);
    }
    return stream;
  }
}
