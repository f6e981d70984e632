import { PacketType } from "../../../src/core/zab/packets.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { membershipOf } from "./ensemble-defaults.ts";
import type { FakePeer } from "./fake-peer.ts";
import { APACHE, errorTxn, int, OURS, sendVote } from "./foreign-messages.ts";
import { type ClusterOptions, PeerCluster } from "./peer-cluster.ts";

/**
 * Server 1 of two, which follows a leader that the test impersonates. `leaders` are its links; the first already
 * exists.
 */
export function followFakeLeader(options: ClusterOptions = {}): {
  cluster: PeerCluster;
  leaders: readonly FakePeer[];
} {
  const cluster = new PeerCluster(membershipOf(2), options);
  const leaders = cluster.impersonate(2);
  cluster.start(1);
  elect(cluster, leaders);
  return { cluster, leaders };
}

/** Server 1 starts an election, and finds the fake leader again. */
export function elect(cluster: PeerCluster, leaders: readonly FakePeer[], round = 1): FakePeer {
  const before = leaders.length;
  sendVote(cluster, 2, 1, { leader: 2, zxid: makeZxid(99, 0), electionEpoch: round, peerEpoch: 99 });
  cluster.until(() => leaders.length > before);
  return leaders.at(-1)!;
}

/** The LEADERINFO of an Apache server. */
export function lead(leader: FakePeer, epoch: number): FakePeer {
  return leader.send(PacketType.LEADERINFO, makeZxid(epoch, 0), int(APACHE));
}

/** Sends NEWLEADER and UPTODATE, after which the server is serving. */
export function endSync(leader: FakePeer, epoch: number, config: string | null = null): FakePeer {
  const data = config === null ? null : new TextEncoder().encode(config);
  return leader.send(PacketType.NEWLEADER, makeZxid(epoch, 0), data).send(PacketType.UPTODATE, -1);
}

export interface FakeLeaderFixture {
  readonly cluster: PeerCluster;
  /** The server's current link. */
  leader(): FakePeer;
  /** Sends the epoch's LEADERINFO to a server that has just introduced itself. */
  informed(): FakePeer;
  /** The server's connection breaks, and it reconnects. */
  lost(): void;
}

/** The number by which {@link FakeLeaderFixture}'s server knows its nth link. */
const linkNumber = (dials: number): number => -dials;

export const LED_EPOCH = 9;

/**
 * Like {@link followFakeLeader}, in epoch 9 and with a Menagerie leader. Server 1 has these txns of epoch 1 in its log.
 */
export function withFakeLeader(txns = 0): FakeLeaderFixture {
  const cluster = new PeerCluster(membershipOf(2));
  const store = cluster.store(1);
  for (let at = 1; at <= txns; at++) {
    const zxid = makeZxid(1, at);
    store.log.push({ zxid, bytes: errorTxn(zxid) });
  }
  if (txns > 0) store.accepted = store.current = 1;
  const links = cluster.impersonate(2);
  const dialed = (): void => {
    const before = links.length;
    cluster.until(() => {
      if (links.length > before) return true;
      const electionEpoch = cluster.peer(1).state === "looking" ? 1 + links.length * 10 : 1;
      sendVote(cluster, 2, 1, { leader: 2, zxid: makeZxid(8, 1), electionEpoch, peerEpoch: 8 });
      return links.length > before;
    });
  };
  cluster.start(1);
  dialed();
  return {
    cluster,
    leader: () => links.at(-1)!,
    informed: () => links.at(-1)!.send(PacketType.LEADERINFO, makeZxid(LED_EPOCH, 0), int(OURS)),
    lost: () => {
      cluster.step(1, { kind: "linkDown", link: linkNumber(links.length), reason: "reset" });
      dialed();
    },
  };
}
