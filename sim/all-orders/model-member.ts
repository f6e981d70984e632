import type { Instant } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import { statusIn } from "../../src/core/zab/failure-detection/status-message.ts";
import { encodeCommit, encodeProposal } from "../../src/core/zab/packets.ts";
import { Peer } from "../../src/core/zab/peer.ts";
import type { LinkId, PeerInput, PeerReady } from "../../src/core/zab/peer-io.ts";
import { encodeConnectRequest } from "../../src/protocol/handshake.ts";
import { QuorumPacket } from "../../src/protocol/records/quorum.ts";
import { NO_SESSION } from "../../src/protocol/session-id.ts";
import { epochOf, ZXID_ZERO, type Zxid } from "../../src/protocol/zxid.ts";
import { ensembleOptionsOf, memberServerOptionsOf } from "../../src/server/ensemble/member-options.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import { virtualConfig } from "../virtual/virtual-config.ts";
import { emptyDatabase, memberAddress } from "../world.ts";
import { bytesOf, hexOf, historyOf, type ModelDisk, recover, type Stored, snapshotOf } from "./model-disk.ts";

export const SIDS = [1, 2, 3] as const;
const WALL_MS = 1_700_000_000_000;
const NEVER = Number.POSITIVE_INFINITY;
/** Longer than `initLimit`, so that every role without contact ends. */
const TIMEOUT_MS = 25_000;

const CONFIGS = SIDS.map((sid) => {
  const servers = Object.fromEntries(
    SIDS.map((each) => [`server.${each}`, memberAddress(each, "participant")]),
  );
  return virtualConfig(
    { dataDir: "/data", tickTime: "2000", initLimit: "10", syncLimit: "5", ...servers },
    sid,
  );
});
const OPTIONS = CONFIGS.map((config) => ({
  server: memberServerOptionsOf(config),
  ensemble: ensembleOptionsOf(config),
  view: { committed: config.ensemble.membership!, lastSeen: null },
}));
const CONNECT = encodeConnectRequest(
  {
    protocolVersion: 0,
    lastZxidSeen: ZXID_ZERO,
    timeOut: 40_000,
    sessionId: NO_SESSION,
    passwd: new Uint8Array(16),
    readOnly: false,
  },
  true,
);

type LinkPayload =
  | { readonly kind: "dial" | "accept" | "close" }
  | { readonly kind: "packet"; readonly hex: string }
  | { readonly kind: "snapshot"; readonly snapshot: Stored };

/** A link's `tag` names its dialler, that one's process and the dial. */
export type Message =
  | { readonly kind: "flush" | "wait" | "timeout" | "write" | "crash" }
  | { readonly kind: "vote"; readonly from: number; readonly hex: string }
  | { readonly kind: "reset"; readonly from: number; readonly isFromLearner: boolean }
  | (LinkPayload & { readonly from: number; readonly tag: string });

export type Effect =
  | { readonly kind: "vote" | "toLeader" | "toLearner"; readonly to: number; readonly message: Message }
  | { readonly kind: "acknowledged"; readonly history: readonly string[]; readonly epoch: number };

/** What waits for the disk, in the order of `server/ensemble/durable-queue.ts`. */
type Work =
  | { readonly kind: "append"; readonly txn: Stored }
  | { readonly kind: "epochs"; readonly accepted: number | undefined; readonly current: number | undefined }
  | { readonly kind: "send"; readonly link: LinkId; readonly hex: string }
  | { readonly kind: "install"; readonly snapshot: Stored }
  | { readonly kind: "truncate"; readonly zxid: Zxid }
  | { readonly kind: "reload" };

/** The build turns a private `#name` of the core into `$name`. */
function privateOf(owner: object, path: string): unknown {
  const value = path.split(".").reduce<unknown>((at, key) => Reflect.get(at as object, key), owner);
  if (value === undefined) throw new Error(`the model needs the field ${path}`);
  return value;
}

/** A production `Peer` with its disk, its pending disk work and its links. Nothing happens unless it gets a message. */
export class ModelMember {
  readonly sid: number;
  readonly disk: ModelDisk;
  readonly peer: Peer;
  readonly work: Work[] = [];
  readonly links = new Map<LinkId, { readonly tag: string; readonly to: number }>();
  isListening = false;
  lastLink = 0;
  lastConnection = 0;
  #nowMs = 1000;
  #effects: Effect[] = [];
  readonly #mutation: PeerMutation | undefined;

  /** @param mutation a planted bug. It tests the search, so the machine's own invariants must not find it first. */
  constructor(sid: number, disk: ModelDisk, mutation: PeerMutation | undefined) {
    this.sid = sid;
    this.#mutation = mutation;
    const database = recover(disk);
    const lastZxid = database.lastProcessedZxid;
    this.disk = { ...structuredClone(disk), current: Math.max(disk.current, epochOf(lastZxid)) };
    this.peer = new Peer({
      ...OPTIONS[sid - 1]!,
      database,
      createDatabase: emptyDatabase,
      mayVote: true,
      acceptedEpoch: disk.accepted,
      currentEpoch: this.disk.current,
      lastZxid,
      rng: createPrng(sid),
      startedAt: this.#now,
    });
    this.#step({ kind: "tick" });
  }

  get #now(): Instant {
    return { elapsedMs: this.#nowMs, wallMs: WALL_MS + 3_600_000 * this.disk.starts + this.#nowMs };
  }

  /** The end of a wait that no message can replace: for a better vote, before a search, or of an abstention. */
  get waitEndsMs(): number {
    const paths = ["$election.$finishAtMs", "$between.nextDeadline", "$transfer.$abstainsUntilMs"];
    return Math.min(...paths.map((path) => privateOf(this.peer, `$roles.${path}`) as number));
  }

  get round(): number {
    return privateOf(this.peer, "$roles.$election.round") as number;
  }

  takeEffects(): Effect[] {
    return this.#effects.splice(0);
  }

  receive(message: Message): void {
    if ("tag" in message) this.#receiveOnLink(message);
    else if (message.kind === "vote")
      this.#step({ kind: "notification", from: message.from, payload: bytesOf(message.hex) });
    else if (message.kind === "reset") {
      for (const [link, { to }] of [...this.links]) {
        if (to !== message.from || link > 0 !== message.isFromLearner || !this.links.has(link)) continue;
        this.#send(link, { kind: "close" });
        this.#linkDown(link);
      }
    } else if (message.kind === "flush") this.#flush();
    else if (message.kind === "wait") this.#tickAt(this.waitEndsMs);
    else if (message.kind === "timeout") this.#timeOut();
    else if (message.kind === "write") {
      const connection = ++this.lastConnection;
      this.#step({
        kind: "connectionOpened",
        connection,
        peerAddress: "127.0.0.1",
        peerPort: 1,
        isSecure: false,
      });
      this.#step({ kind: "frame", connection, bytes: Uint8Array.from(CONNECT) });
    }
    while (this.work[0]?.kind === "send") this.#flush();
  }

  #tickAt(nowMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    this.#step({ kind: "tick" });
  }

  /** Nothing arrives until the role ends, or a search repeats its vote. What it sends meanwhile is lost with its links. */
  #timeOut(): void {
    const { peer } = this;
    const { role } = peer;
    const endMs = this.#nowMs + TIMEOUT_MS;
    const isOver = (): boolean => peer.role !== role || (role === null && this.#effects.length > 0);
    while (!isOver() && this.#nowMs < endMs && peer.nextDeadline !== NEVER)
      this.#tickAt(Math.max(peer.nextDeadline, this.#nowMs + 1));
    if (peer.role === role) return;
    this.#effects = this.#effects.filter((each) => !("message" in each) || each.message.kind !== "packet");
  }

  #receiveOnLink(message: Extract<Message, { tag: string }>): void {
    const { from, tag } = message;
    if (message.kind === "dial") {
      const link = ++this.lastLink;
      this.links.set(link, { tag, to: from });
      this.#send(link, { kind: "accept" });
      this.#step({ kind: "linkAccepted", link, remote: `s${from}:1` });
      return;
    }
    const link = [...this.links].find(([, each]) => each.tag === tag)?.[0];
    if (link === undefined) return;
    if (message.kind === "packet")
      this.#step({ kind: "packet", link, packet: QuorumPacket.decode(bytesOf(message.hex)) });
    else if (message.kind === "snapshot")
      this.#step({
        kind: "snapshotReceived",
        link,
        database: recover({ snapshot: message.snapshot, log: [] }),
      });
    else if (message.kind === "accept") this.#step({ kind: "linkUp", link });
    else this.#linkDown(link);
  }

  #linkDown(link: LinkId): void {
    this.links.delete(link);
    this.#step({ kind: "linkDown", link, reason: "closed" });
  }

  #send(link: LinkId, payload: LinkPayload): void {
    const { to, tag } = this.links.get(link) ?? {};
    if (to === undefined || tag === undefined) return;
    this.#effects.push({
      kind: link < 0 ? "toLeader" : "toLearner",
      to,
      message: { ...payload, from: this.sid, tag },
    });
  }

  #step(input: PeerInput): void {
    const { peer } = this;
    const mutation = this.#mutation;
    for (const each of [...(mutation?.injected?.() ?? []), ...(mutation?.step?.(input, peer) ?? [input])])
      peer.step(each, this.#now);
    if (mutation === undefined) peer.checkInvariants();
    const taken = peer.takeReady();
    const ready = mutation?.ready?.(taken, peer) ?? taken;
    const next = this.#perform(ready);
    this.#queueWork(ready);
    for (const each of next) this.#step(each);
  }

  /** Does what needs no disk, and returns the inputs that follow at once. */
  #perform(ready: PeerReady): PeerInput[] {
    const { sid, peer } = this;
    const next: PeerInput[] = [];
    let lastZxid = ZXID_ZERO;
    for (const send of ready.sendNow) {
      const { link } = send;
      const sendPacket = (bytes: Uint8Array): void => this.#send(link, { kind: "packet", hex: hexOf(bytes) });
      if (send.kind === "packet") {
        sendPacket(send.bytes);
        lastZxid = QuorumPacket.decode(send.bytes).zxid;
      } else if (send.kind === "txns") {
        for (const { zxid, bytes } of send.txns)
          [encodeProposal(zxid, bytes), encodeCommit(zxid)].forEach(sendPacket);
      } else if (send.kind === "snapshot") {
        this.#send(link, { kind: "snapshot", snapshot: snapshotOf(lastZxid, send.walk) });
        next.push({ kind: "snapshotSent", link });
      }
    }
    for (const { to, payload } of ready.notify)
      if (statusIn(payload) === undefined)
        this.#effects.push({ kind: "vote", to, message: { kind: "vote", from: sid, hex: hexOf(payload) } });
    for (const link of ready.closeLinks) {
      this.#send(link, { kind: "close" });
      this.links.delete(link);
    }
    for (const { link, host } of ready.dial) {
      this.links.set(link, { tag: `${sid}/${this.disk.starts}/${link}`, to: Number(host.slice(1)) });
      this.#send(link, { kind: "dial" });
    }
    this.isListening = ready.listen?.quorum ?? this.isListening;
    for (const { link, zxid } of ready.inspections)
      next.push({
        kind: "logInspected",
        link,
        zxid,
        atOrBelow: undefined,
        above: undefined,
        bytes: 0,
        snapshotBytes: 0,
      });
    if (ready.output.some(({ bytes }) => bytes.length > 0))
      this.#effects.push({
        kind: "acknowledged",
        history: historyOf(peer.database),
        epoch: peer.currentEpoch,
      });
    if (ready.wantsTurn) next.push({ kind: "nextTurn" });
    return next;
  }

  #queueWork({ append, epochs, sendAfterPersist, jobs }: PeerReady): void {
    const { work } = this;
    for (const { zxid, bytes } of append) work.push({ kind: "append", txn: { zxid, hex: hexOf(bytes) } });
    if (epochs !== undefined)
      work.push({ kind: "epochs", accepted: epochs.accepted, current: epochs.current });
    for (const { link, bytes } of sendAfterPersist) work.push({ kind: "send", link, hex: hexOf(bytes) });
    for (const job of jobs) {
      if (job.kind === "installSnapshot")
        work.push({ kind: "install", snapshot: snapshotOf(job.zxid, job.database.snapshotSource()) });
      else if (job.kind === "makeLogRoom") throw new Error("the model's log always has room");
      else work.push(job.kind === "truncate" ? { kind: "truncate", zxid: job.zxid } : job);
    }
  }

  #flush(): void {
    const { disk } = this;
    const work = this.work.shift()!;
    if (work.kind === "send") this.#send(work.link, { kind: "packet", hex: work.hex });
    else if (work.kind === "append") {
      disk.log.push(work.txn);
      this.#step({ kind: "persisted", zxid: work.txn.zxid });
    } else if (work.kind === "epochs") {
      disk.accepted = work.accepted ?? disk.accepted;
      disk.current = work.current ?? disk.current;
      this.#step({ ...work, kind: "epochsStored" });
    } else if (work.kind === "install") {
      disk.snapshot = work.snapshot;
      disk.log = [];
      this.#step({ kind: "snapshotInstalled", zxid: work.snapshot.zxid });
    } else if (work.kind === "truncate" && work.zxid < (disk.snapshot?.zxid ?? 0)) {
      this.#step({ kind: "truncateRejected", reason: "no snapshot" });
    } else {
      if (work.kind === "truncate") disk.log = disk.log.filter(({ zxid }) => zxid <= work.zxid);
      const database = recover(disk);
      this.#step({ kind: "recovered", database, lastZxid: database.lastProcessedZxid });
    }
  }
}
