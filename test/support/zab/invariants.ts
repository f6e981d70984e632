import { decodeNotification } from "../../../src/core/election/notification.ts";
import type { PeerReady } from "../../../src/core/zab/peer-io.ts";
import { ZXID_NONE, ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";
import { follows, lastZxidOf, type PeerNode } from "./peer-node.ts";

/** The invariants that must hold after every step. Throws on a violation. */
export class Invariants {
  /** Every txn by its zxid, which must identify the same bytes everywhere. */
  readonly #txns = new Map<Zxid, Uint8Array>();
  readonly #leaders = new Map<number, number>();
  readonly #digests = new Map<Zxid, string>();
  readonly #epochs = new Map<number, { readonly accepted: number; readonly current: number }>();
  /** The processes that have led. Only these may abstain, which they do after the others stop hearing from them. */
  readonly #formerLeaders = new WeakSet<object>();

  check(node: PeerNode, ready: PeerReady): void {
    for (const { zxid, bytes } of ready.append) this.#appended(node.sid, zxid, bytes);
    for (const { payload } of ready.notify) this.#notified(node, payload);
    this.#stored(node);
    this.#stepped(node);
  }

  /** A log has no gap above its last snapshot, and the stored epochs never decrease. */
  #stored({ sid, store: { log, snapshots, accepted, current } }: PeerNode): void {
    let last = snapshots.at(-1)?.zxid ?? ZXID_ZERO;
    const snapshot = last;
    for (const { zxid } of log) {
      if (zxid <= snapshot && last === snapshot) continue;
      if (!follows(last, zxid))
        throw new Error(`the log of ${sid} has ${zxid.toString(16)} after ${last.toString(16)}`);
      last = zxid;
    }
    const before = this.#epochs.get(sid) ?? { accepted, current };
    if (accepted < before.accepted || current < before.current || current > accepted)
      throw new Error(
        `the epochs of ${sid} went from ${before.accepted}/${before.current} to ${accepted}/${current}`,
      );
    this.#epochs.set(sid, { accepted, current });
  }

  /** S3: one zxid, one txn. */
  #appended(sid: number, zxid: Zxid, bytes: Uint8Array): void {
    const known = this.#txns.get(zxid);
    if (known === undefined) this.#txns.set(zxid, Uint8Array.from(bytes));
    else if (Buffer.compare(known, bytes) !== 0)
      throw new Error(`server ${sid} has another txn ${zxid.toString(16)}`);
  }

  /** S17, S18: a looking server's memory matches its disk, and it votes for that state or for another server's. */
  #notified({ sid, store, peer }: PeerNode, payload: Uint8Array): void {
    const { state, leader, zxid, peerEpoch } = decodeNotification(payload);
    const isObserver = peer!.view.committed.servers.some(
      ({ id, peerType }) => id === sid && peerType === "observer",
    );
    if (state !== "looking" || isObserver) return;
    const { lastZxid, currentEpoch } = peer!;
    const durable = lastZxidOf(store);
    const abstains = leader === sid && zxid === ZXID_NONE && this.#formerLeaders.has(peer!);
    const isBelow = leader === sid && zxid < durable && !abstains;
    // An abstention must not help to elect a server that lacks what the former leader has.
    if (
      leader !== sid &&
      leader >= 0 &&
      this.#formerLeaders.has(peer!) &&
      (peerEpoch - currentEpoch || zxid - durable) < 0
    )
      throw new Error(
        `server ${sid} backs ${leader} with ${peerEpoch}/${zxid.toString(16)}, which is behind its disk`,
      );
    if (lastZxid !== durable || currentEpoch !== store.current || isBelow)
      throw new Error(
        `server ${sid} looks for a leader with ${currentEpoch}/${lastZxid.toString(16)} and offers ${zxid.toString(16)}, its disk has ${store.current}/${durable.toString(16)}`,
      );
  }

  /** S1, S20: an epoch has one leader, and a zxid one tree. */
  #stepped({ sid, peer }: PeerNode): void {
    if (peer === undefined) return;
    const { role, database } = peer;
    if (role?.state === "leading") this.#formerLeaders.add(peer);
    if (role?.state === "leading" && role.isServing && "epoch" in role) {
      const epoch = role.epoch as number;
      const known = this.#leaders.get(epoch) ?? sid;
      if (known !== sid) throw new Error(`epoch ${epoch} has the leaders ${known} and ${sid}`);
      this.#leaders.set(epoch, sid);
    }
    if (role !== null && !role.isServing) return;
    const zxid = database.lastProcessedZxid;
    const digest = database.tree.digests.sum.toInt64().key;
    const known = this.#digests.get(zxid);
    if (known === undefined) this.#digests.set(zxid, digest);
    else if (known !== digest) throw new Error(`server ${sid} has another tree at ${zxid.toString(16)}`);
  }
}
