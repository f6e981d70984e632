import { vi } from "vitest";
import { Outbox } from "../../../src/core/pipeline/replies/outbox.ts";
import type { Membership } from "../../../src/core/quorum/membership.ts";
import { formatMembership } from "../../../src/core/quorum/membership-text.ts";
import { Leader } from "../../../src/core/zab/leader/leader.ts";
import { Learner } from "../../../src/core/zab/learner/learner.ts";
import { PacketType } from "../../../src/core/zab/packets.ts";
import { PeerContext } from "../../../src/core/zab/peer-context.ts";
import type { EnsembleOptions, PeerOptions } from "../../../src/core/zab/peer-options.ts";
import type { RoleEnd } from "../../../src/core/zab/role.ts";
import type { Upstream } from "../../../src/core/zab/serving-learners/observer-master.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";
import { membershipOf } from "./ensemble-defaults.ts";
import { errorTxn, int, OURS } from "./foreign-messages.ts";
import { lonePeerOptions } from "./lone-peer.ts";

interface Setup extends Partial<Omit<PeerOptions, "ensemble">> {
  readonly ensemble?: Partial<EnsembleOptions>;
}

/** A member of three voters and observer 4, in epoch 1. `take` returns its output since the last call. */
export function loneContext({ ensemble, ...options }: Setup = {}) {
  const base = lonePeerOptions(1, { committed: membershipOf(3, 1), lastSeen: null });
  const context = new PeerContext({
    ...base,
    ...options,
    ensemble: { ...base.ensemble, observerMasterPort: 0, ...ensemble },
  });
  function take() {
    const ready = context.peerOutbox.take(new Outbox().take());
    const packets = [...ready.sendNow, ...ready.sendAfterPersist].flatMap((send) =>
      "bytes" in send ? [{ ...QuorumPacket.decode(send.bytes), link: send.link }] : [],
    );
    return { ...ready, packets, types: packets.map(({ type }) => type) };
  }
  const advance = (ms: number) => context.turn.set({ elapsedMs: context.nowMs + ms, wallMs: 0 });
  return { context, take, advance };
}

/** Such a member on link -1 to leader 3, which leads epoch 2. The test plays the leader and the disk. */
export function loneLearner(setup: Setup = {}) {
  const parts = loneContext(setup);
  const end = roleEnd();
  const learner = new Learner(parts.context, end, 3);
  learner.linkUp(-1);
  const send = (type: number, zxid = -1, data: Uint8Array | null = null) =>
    learner.packet(-1, { type, zxid: zxid as Zxid, data, authinfo: null });
  const propose = (zxid: number) => send(PacketType.PROPOSAL, zxid, errorTxn(zxid));
  const newLeader = (membership?: Membership) =>
    send(PacketType.NEWLEADER, makeZxid(2, 0), membership && Buffer.from(formatMembership(membership)));
  function begin(mode: number, zxid = 0, version = OURS): void {
    send(PacketType.LEADERINFO, makeZxid(2, 0), int(version));
    send(mode, zxid);
  }
  function serve(features = 7, version = OURS): void {
    begin(PacketType.DIFF, 0, version);
    newLeader();
    send(PacketType.UPTODATE, -1, int(features));
    parts.take();
  }
  return { ...parts, learner, end, send, propose, newLeader, begin, serve };
}

let unusedContext: PeerContext | undefined;

/** Idle roles never run, so they share one context and its tree. */
function idleContext(): PeerContext {
  unusedContext ??= loneContext().context;
  return unusedContext;
}

/** A role that never runs, for a part that only observes it. This one follows server 3. */
export function idleLearner(overrides: Overrides<Learner>): Learner {
  return override(new Learner(idleContext(), roleEnd(), 3), overrides);
}

/** Like {@link idleLearner}, for server 1 as the leader. */
export function idleLeader(overrides: Overrides<Leader>): Leader {
  return override(new Leader(idleContext(), roleEnd()), overrides);
}

/** Records what a role tells its peer. */
export function roleEnd() {
  return {
    ended: vi.fn(),
    established: vi.fn(),
    reconfigured: vi.fn(() => true),
    successorNamed: vi.fn(),
    transferRequested: vi.fn(),
    transferReplyReceived: vi.fn(),
  } satisfies RoleEnd;
}

/** An observer master's way to the leader, which drops what the test does not take. */
export function upstreamWith(calls: Partial<Upstream>): Upstream {
  return { send() {}, syncRequested() {}, revalidationRequested() {}, confirmSessions() {}, ...calls };
}
