import { type ClockedMember, LeaseInvariant } from "../../../sim/observe/lease-invariant.ts";
import type { Instant, Rng } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { MachineEvent } from "../../../src/core/machine-event.ts";
import type { ServerOptions } from "../../../src/core/pipeline/server-options.ts";
import type { Membership } from "../../../src/core/quorum/membership.ts";
import { Database } from "../../../src/core/tree/database.ts";
import { Peer } from "../../../src/core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../../src/core/zab/peer-io.ts";
import type { EnsembleOptions } from "../../../src/core/zab/peer-options.ts";
import type { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { epochOf, type Zxid } from "../../../src/protocol/zxid.ts";
import { CoreHarness, HarnessClient } from "../core/core-harness.ts";
import { changed, type DeepPartial, serverOptions } from "../core/server-options.ts";
import { override } from "../override.ts";
import { ENSEMBLE_OPTIONS, TICK_MS, WALL_MS } from "./ensemble-defaults.ts";
import type { FakePeer } from "./fake-peer.ts";
import { IoSchedule } from "./io-schedule.ts";
import { PeerDisks } from "./peer-disks.ts";
import { PeerNetwork } from "./peer-network.ts";
import {
  emptyStore,
  newNode,
  type PeerNode,
  type PeerStore,
  type PeerWorld,
  type ServerStep,
} from "./peer-node.ts";

/** Machines boot at different times. Neighbours differ in both directions, so that mixing up clocks always shows. */
const uptimeMsOf = (sid: number): number => ((sid * 2) % 5) * 3_600_000;

export interface ClusterOptions {
  readonly ensemble?: Partial<EnsembleOptions>;
  readonly server?: DeepPartial<ServerOptions>;
  /** Per-server overrides. */
  readonly serverOf?: (sid: number) => DeepPartial<ServerOptions>;
  readonly ensembleOf?: (sid: number) => Partial<EnsembleOptions>;
  /** True: a digest mismatch is recorded. Otherwise it fails the test. */
  readonly survivesMismatches?: boolean;
  /** How many txns are kept in memory for learners. Default: 500. */
  readonly commitLogCount?: number;
  /** Picks the order of all I/O, which then advances only through `schedule.runNext`. */
  readonly rng?: Rng;
}

/**
 * Ensemble members without a host. Their requests are performed immediately or in a random order, links deliver bytes
 * in order, and time advances only on request.
 */
export class PeerCluster {
  readonly nodes = new Map<number, PeerNode>();
  readonly events: { sid: number; event: MachineEvent }[] = [];
  /** The requests to close an election link: whose, by whom and why. */
  readonly endedElectionLinks: { sid: number; peer: number; reason: string }[] = [];
  /** The servers' findings about their trees. Empty unless a test opts in. */
  readonly digestMismatches: { readonly sid: number; readonly zxid: number }[] = [];
  /** Added to every server's wall clock, in ms. */
  wallShiftMs = 0;
  /** Called before each step of a server. Returning true crashes the process before that step. */
  crashes: (sid: number, step: ServerStep) => boolean = () => false;
  /** Called when a packet between two servers has been delivered and processed. */
  arrived: (packet: QuorumPacket, from: number, to: number) => void = () => {};
  /** Called after each step of a server. */
  stepped: (node: PeerNode, ready: PeerReady) => void = () => {};
  /** The content of a server's oracle file. Undefined means that the read never returns. */
  oracle: (sid: number) => boolean | undefined = () => false;
  readonly #membership: Membership;
  readonly #options: ClusterOptions;
  readonly #server: ServerOptions;
  readonly schedule: IoSchedule;
  readonly network: PeerNetwork;
  readonly disks: PeerDisks;
  readonly #clients = new Map<number, { readonly client: HarnessClient; readonly sid: number }>();
  readonly #machines = new Map<number, ClockedMember>();
  readonly #leases = new LeaseInvariant();
  #elapsedMs = 1000;
  #stalled: number | undefined;
  /** The inputs queued for the stalled server. */
  readonly #waiting: PeerInput[] = [];

  constructor(membership: Membership, options: ClusterOptions = {}) {
    this.#membership = membership;
    this.#options = options;
    this.#server = serverOptions({ tickTimeMs: TICK_MS, ...options.server });
    this.schedule = new IoSchedule(options.rng);
    const world: PeerWorld = {
      nodes: this.nodes,
      createDatabase: (sid) => this.#createDatabase(sid),
      schedule: this.schedule,
      inputLater: (node, input) => this.#inputLater(node, input),
      input: (node, input) => this.#input(node, input),
    };
    this.network = new PeerNetwork({
      ...world,
      settle: () => this.settle(),
      arrived: (packet, from, to) => this.arrived(packet, from, to),
    });
    this.disks = new PeerDisks(world, this.network);
    for (const { id } of membership.servers) this.nodes.set(id, newNode(id));
  }

  get now(): Instant {
    return { elapsedMs: this.#elapsedMs, wallMs: WALL_MS + this.#elapsedMs + this.wallShiftMs };
  }

  nowOf(sid: number): Instant {
    return { ...this.now, elapsedMs: this.#elapsedMs + uptimeMsOf(sid) };
  }

  peer(sid: number): Peer {
    const { peer } = this.nodes.get(sid)!;
    if (peer === undefined) throw new Error(`server ${sid} does not run`);
    return peer;
  }

  store(sid: number): PeerStore {
    return this.nodes.get(sid)!.store;
  }

  leader(): number | undefined {
    const leading = [...this.nodes.values()].filter(
      ({ peer }) => peer?.state === "leading" && peer.isServing,
    );
    return leading.length === 1 ? leading[0]!.sid : undefined;
  }

  describe(): string {
    const states = [...this.nodes.values()].map(({ sid, peer }) =>
      peer === undefined
        ? `${sid}: down`
        : `${sid}: ${peer.state} serving=${peer.isServing} leader=${peer.leaderSid} epochs=${peer.acceptedEpoch}/${peer.currentEpoch} zxid=${peer.lastZxid.toString(16)}`,
    );
    const events = this.events.slice(-40).map(({ sid, event }) => `  ${sid} ${JSON.stringify(event)}`);
    return [...states, ...events].join("\n");
  }

  // Servers

  /** Adds a server of this configuration that was not in the cluster's initial one. */
  add(sid: number, membership: Membership): void {
    this.nodes.set(sid, newNode(sid));
    this.#machines.delete(sid);
    this.store(sid).view = { committed: membership, lastSeen: null };
    this.start(sid);
  }

  /** Starts a server from its disk. */
  start(...sids: number[]): void {
    for (const sid of sids) {
      const node = this.nodes.get(sid)!;
      const { store } = node;
      const { database, lastZxid } = this.disks.recover(node);
      // storage/directory/epoch-rules.ts
      if (epochOf(lastZxid) > store.accepted)
        throw new Error(`server ${sid} has data of an epoch that it has not accepted`);
      store.current = Math.max(store.current, epochOf(lastZxid));
      node.peer = new Peer({
        server: this.#optionsOf(sid),
        ensemble: { ...ENSEMBLE_OPTIONS, ...this.#options.ensemble, ...this.#options.ensembleOf?.(sid), sid },
        view: store.view ?? { committed: this.#membership, lastSeen: null },
        database,
        createDatabase: () => this.#createDatabase(sid),
        mayVote: store.mayVote && !store.isDamaged,
        isDamaged: store.isDamaged ?? false,
        acceptedEpoch: store.accepted,
        currentEpoch: store.current,
        lastZxid,
        rng: createPrng(this.#options.rng?.uint32() ?? sid),
        startedAt: this.nowOf(sid),
      });
      if (!this.#machines.has(sid)) {
        const clocks = { rate: 1, now: () => this.nowOf(sid) };
        this.#machines.set(sid, {
          clocks,
          get peer() {
            return node.peer;
          },
        });
      }
      this.step(sid, { kind: "tick" });
    }
  }

  /** Crashes the process, which breaks its links. */
  kill(...sids: number[]): void {
    for (const sid of sids) this.#end(this.nodes.get(sid)!);
    this.settle();
  }

  /** Stalls the server for a while, and queues its inputs. `meanwhile` is called every `stepMs`. */
  stall(sid: number, ms: number, meanwhile: () => void, stepMs = 500): void {
    this.#stalled = sid;
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.advance(stepMs);
      meanwhile();
    }
    this.#stalled = undefined;
    for (const input of this.#waiting.splice(0)) this.step(sid, input);
  }

  /** Time passes while no server runs, as when their common host is suspended. */
  pauseAll(ms: number): void {
    this.#elapsedMs += ms;
  }

  /** An empty tree that a leader sends as its snapshot at `zxid`. */
  databaseAt(zxid: number): Database {
    const database = this.#createDatabase();
    database.snapshotLoaded(zxid as Zxid);
    return database;
  }

  // Clients

  /** A connection to the server that has not sent anything. */
  open(sid: number): HarnessClient {
    const id = this.#clients.size + 1;
    const frame = (connection: number, payload: Uint8Array): void =>
      this.step(sid, { kind: "frame", connection, bytes: Uint8Array.from(payload) });
    const client = new HarnessClient(override(new CoreHarness(), { frame }), id);
    this.#clients.set(id, { client, sid });
    const peer = { peerAddress: "127.0.0.1", peerPort: id, isSecure: false };
    this.step(sid, { kind: "connectionOpened", connection: id, ...peer });
    return client;
  }

  /** A client with a session. */
  connect(sid: number, timeoutMs = 30_000): HarnessClient {
    const client = this.open(sid);
    client.connect(timeoutMs);
    return client;
  }

  /** The client's connection breaks. */
  drop(client: HarnessClient): void {
    for (const sid of this.nodes.keys()) this.step(sid, { kind: "connectionClosed", connection: client.id });
  }

  // Peers that a test impersonates

  /** A scripted learner, which sends the leader `sid` whatever the test wants. */
  connectFakePeer(sid: number): FakePeer {
    const fakePeer = this.network.connectFakePeer(this.nodes.get(sid)!);
    this.settle();
    return fakePeer;
  }

  /** Impersonates the server `sid`. From now on, the test answers whoever dials its quorum port. */
  impersonate(sid: number): readonly FakePeer[] {
    return this.network.impersonate(sid);
  }

  // Disks

  /** Servers whose disk writes are not durable until {@link persist}. */
  get slowDisks(): Set<number> {
    return this.disks.slow;
  }

  /** Servers that learn that their epochs are stored only through {@link reportStored}. */
  get slowEpochs(): Set<number> {
    return this.disks.slowEpochs;
  }

  /** Makes the pending writes of the server's slow disk durable. */
  persist(sid: number): void {
    this.disks.persist(this.nodes.get(sid)!);
    this.settle();
  }

  /** Reports all stored epochs, and does so immediately from now on. */
  reportStored(): void {
    this.disks.reportStored();
    this.settle();
  }

  /** The disk is replaced by an empty one. */
  wipe(sid: number): void {
    const store = this.store(sid);
    Object.assign(store, emptyStore(), { view: store.view });
  }

  // Network

  /** Servers whose snapshots for learners complete only through {@link finishSnapshots}. */
  get slowSnapshots(): Set<number> {
    return this.network.slowSnapshots;
  }

  /** Completes the snapshots that the server is sending. */
  finishSnapshots(sid: number): void {
    this.network.finishSnapshots(this.nodes.get(sid)!);
    this.settle();
  }

  /** Holds what `from` sends to `to` until {@link release}. It is lost if its link breaks. */
  hold(from: number, ...to: readonly number[]): void {
    for (const sid of to) this.network.links.hold(from, sid);
  }

  /** Like {@link hold}, and the election port gets nothing from `from` either. */
  block(from: number, ...to: readonly number[]): void {
    for (const sid of to) this.network.links.block(from, sid);
  }

  /** Delivers all held packets, and stops holding. */
  release(): void {
    this.network.links.release();
    this.settle();
  }

  /** Partitions the two servers, and breaks their links. */
  cut(a: number, b: number): void {
    this.network.links.cut(a, b);
    this.settle();
  }

  /** Drops the packets in flight between the two, and notifies both. They may reconnect. */
  breakLinks(a: number, b: number): void {
    this.network.links.breakBetween(a, b);
  }

  /** Silently isolates the server. Its links stay open, but carry nothing. */
  mute(sid: number): void {
    this.network.links.mute(sid);
  }

  /** The packets sent meanwhile are lost, and so are their links. */
  heal(): void {
    this.network.links.heal();
  }

  // Time

  step(sid: number, input: PeerInput): void {
    this.#input(this.nodes.get(sid)!, input);
    this.settle();
  }

  /** Runs everything that needs no time to pass, unless the order is random. */
  settle(): void {
    if (this.#options.rng !== undefined) return;
    for (let count = 0; this.schedule.runNext(); count++)
      if (count > 1_000_000) throw new Error("the servers exchange messages without end");
  }

  /** Advances time, deadline by deadline. */
  advance(ms: number): void {
    const until = this.#elapsedMs + ms;
    this.settle();
    for (let turn = 0; turn < 1_000_000; turn++) {
      this.tick(until - this.#elapsedMs);
      if (this.#elapsedMs >= until) return;
    }
    throw new Error(`time does not move on:\n${this.describe()}`);
  }

  /** Advances time to the next deadline, by at most `limitMs`. */
  tick(limitMs: number): void {
    const isDue = ({ sid, peer }: PeerNode, atMs: number) =>
      peer !== undefined && sid !== this.#stalled && peer.nextDeadline - uptimeMsOf(sid) <= atMs;
    let next = this.#elapsedMs + limitMs;
    for (const node of this.nodes.values())
      if (isDue(node, next)) next = node.peer!.nextDeadline - uptimeMsOf(node.sid);
    if (next > this.#elapsedMs) this.#elapsedMs = Math.ceil(next);
    for (const node of this.nodes.values())
      if (isDue(node, this.#elapsedMs)) this.step(node.sid, { kind: "tick" });
  }

  /** Advances time until `condition` holds, by at most `limitMs`. */
  until(condition: () => boolean, limitMs = 120_000): void {
    const endMs = this.#elapsedMs + limitMs;
    while (!condition()) {
      if (this.#elapsedMs >= endMs) throw new Error(`not within ${limitMs} ms:\n${this.describe()}`);
      this.advance(50);
    }
  }

  #input(node: PeerNode, input: PeerInput): void {
    const { peer } = node;
    if (peer === undefined) return;
    if (node.sid === this.#stalled) {
      this.#waiting.push(input);
      return;
    }
    peer.step(input, this.nowOf(node.sid));
    peer.checkInvariants();
    const violation = this.#leases.check([...this.#machines.values()]);
    if (violation !== undefined) throw new Error(violation);
    // A host reuses its read buffer, so whatever the machine keeps must be a copy.
    if (input.kind === "frame") input.bytes.fill(0xdd);
    const ready = peer.takeReady();
    this.#perform(node, ready);
    this.stepped(node, ready);
  }

  #inputLater(node: PeerNode, input: PeerInput): void {
    const { peer } = node;
    this.schedule.add(() => node.peer === peer && this.#input(node, input), `inputs ${node.sid}`);
  }

  #perform(node: PeerNode, ready: PeerReady): void {
    const { sid, peer } = node;
    for (const event of ready.events) this.events.push({ sid, event });
    for (const send of ready.sendNow) this.network.send(node, send);
    if (ready.forgetsNotifications) this.network.forgetNotifications(sid);
    for (const { to, payload } of ready.notify) this.network.notify(node, to, payload);
    for (const ended of ready.endElectionLinks ?? []) this.endedElectionLinks.push({ sid, ...ended });
    for (const dial of ready.dial) this.network.dial(node, dial);
    for (const link of ready.closeLinks) this.network.close(node, link);
    if (ready.usesOracle) this.#queryOracle(node);
    if (ready.probesFlush && !this.slowDisks.has(sid)) this.#inputLater(node, { kind: "flushProbed" });
    if (ready.listen !== undefined) {
      node.isQuorumOpen = ready.listen.quorum;
      node.isMasterOpen = ready.listen.observerMaster;
    }
    for (const output of ready.output) {
      const { connection, bytes, isClosing } = output;
      this.#clients.get(connection)?.client.receive(Uint8Array.from(bytes), isClosing);
      if (isClosing) this.#inputLater(node, { kind: "connectionClosed", connection });
      node.peer?.reuse(output);
    }
    for (const connection of ready.reportTaken) this.#inputLater(node, { kind: "outputTaken", connection });
    if (ready.wantsTurn) this.#inputLater(node, { kind: "nextTurn" });
    this.disks.perform(node, ready, (step) => {
      if (this.crashes(sid, step)) this.#end(node);
      return node.peer !== peer;
    });
  }

  #queryOracle(node: PeerNode): void {
    const isGranted = this.oracle(node.sid);
    if (isGranted !== undefined) this.#inputLater(node, { kind: "oracleChecked", isGranted });
  }

  #end(node: PeerNode): void {
    node.peer = undefined;
    this.disks.forget(node.sid);
    node.isQuorumOpen = node.isMasterOpen = false;
    this.network.links.breakAll(node.sid);
    for (const { client, sid } of this.#clients.values()) if (sid === node.sid) client.isClosed = true;
  }

  #optionsOf(sid: number): ServerOptions {
    return changed(this.#server, { ...this.#options.serverOf?.(sid), serverId: sid });
  }

  #createDatabase(sid = 0): Database {
    const { hasDigest, hasExtendedTypes } = this.#optionsOf(sid);
    const { commitLogCount, survivesMismatches } = this.#options;
    return new Database({
      hasDigest,
      hasExtendedTypes,
      emulate353TTLNodes: false,
      ...(commitLogCount === undefined ? {} : { commitLogCount }),
      onDigestMismatch: ({ zxid }) => {
        if (survivesMismatches !== true) throw new Error(`digest mismatch at ${zxid.toString(16)}`);
        this.digestMismatches.push({ sid, zxid });
      },
    });
  }
}
