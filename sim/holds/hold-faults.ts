import type { Rng } from "../../src/base/ports.ts";
import { isFlush } from "../availability/schedule-run.ts";
import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import type { Contender } from "./contender.ts";

export interface HoldFaultContext {
  readonly cluster: ScriptedCluster;
  readonly rng: Rng;
  readonly timeoutMs: number;
  readonly holder: Contender;
  /** The member that has the holder's session. */
  readonly member: VirtualMember;
  /** The machines of the holder's site, apart from that member. */
  readonly site: readonly string[];
  /** The machines of all members, and that of the proxy. */
  readonly servers: readonly string[];
}

function separate({ cluster }: HoldFaultContext, some: readonly string[], others: readonly string[]): void {
  for (const one of some)
    for (const other of others.filter((each) => !some.includes(each))) {
      cluster.network.cut(one, other);
      cluster.network.cut(other, one);
    }
}

function reset({ cluster, servers }: HoldFaultContext, host: string): void {
  for (const other of servers) if (other !== host) cluster.network.reset(host, other);
}

function cutSite(context: HoldFaultContext): void {
  separate(context, [context.member.host, ...context.site], context.servers);
}

/** Only the other members see a reset, so they go on at once, while the holder's member still believes in its links. */
function cutSiteUnawares(context: HoldFaultContext): void {
  const { cluster, member, servers, site } = context;
  cutSite(context);
  for (const other of servers)
    if (other !== member.host && !site.includes(other)) cluster.network.resetAt(other, member.host);
}

function cutHolder(context: HoldFaultContext): void {
  separate(context, [context.holder.name], context.servers);
}

/** Runs `fault` at a random time within one session timeout. */
function later({ cluster, rng, timeoutMs }: HoldFaultContext, fault: () => void): void {
  cluster.clock.after(rng.below(timeoutMs), fault);
}

export function slowDisks({ members }: ScriptedCluster, flushMs: number): void {
  for (const member of members)
    member.diskLatencyMs = (operation, path) => (isFlush(operation, path) ? flushMs : 0);
}

export const LEADER_CUT_OFF = "its member leads, and is cut off unawares";

/** What can happen to the holder of a lock. Each fault lasts until the network is healed. */
export const HOLD_FAULTS = {
  "its connection is reset": (context) => reset(context, context.holder.name),
  "its site is cut off": cutSite,
  "its site is cut off, and the other members see a reset"(context) {
    reset(context, context.member.host);
    cutSite(context);
  },
  "its site is cut off, and later its connection is reset"(context) {
    cutSite(context);
    later(context, () => reset(context, context.holder.name));
  },
  "its site is cut off, and later its member falls silent"(context) {
    cutSite(context);
    later(context, () => cutHolder(context));
  },
  "its site is cut off, and later its process stalls"(context) {
    cutSite(context);
    later(context, () => context.holder.stall(context.rng.below(2 * context.timeoutMs)));
  },
  "its member can receive but not send"({ cluster, member, servers, site }) {
    for (const other of servers) if (!site.includes(other)) cluster.network.cut(member.host, other);
  },
  "it is cut off": cutHolder,
  "it is reset and cut off"(context) {
    reset(context, context.holder.name);
    cutHolder(context);
  },
  "its member is killed, and it reaches no other"(context) {
    context.member.kill();
    separate(context, context.site, context.servers);
  },
  "its process stalls": ({ holder, rng, timeoutMs }) => holder.stall(rng.below(2 * timeoutMs)),
  "its member can send but not receive"({ cluster, member, servers, site }) {
    for (const other of servers) if (!site.includes(other)) cluster.network.cut(other, member.host);
  },
  "its site is cut off, and its connection is reset again and again"(context) {
    cutSite(context);
    const everyMs = context.timeoutMs / (2 + context.rng.below(10));
    for (let n = 0; n < 20; n++)
      context.cluster.clock.after(n * everyMs, () => reset(context, context.holder.name));
  },
  "its site is cut off unawares": cutSiteUnawares,
  "its site is cut off unawares, and later its member falls silent"(context) {
    cutSiteUnawares(context);
    later(context, () => cutHolder(context));
  },
  "its replies are delayed, and arrive after its site is cut off"(context) {
    const { cluster, holder, member, rng, site, timeoutMs } = context;
    const peer = site.find((host) => host !== holder.name) ?? member.host;
    cluster.network.cut(peer, holder.name);
    cluster.clock.after(rng.below(timeoutMs / 4), () => cutSite(context));
    later(context, () => cluster.network.heal(peer, holder.name));
  },
  "the disks are slow, and later its site is cut off and its member falls silent"(context) {
    slowDisks(context.cluster, context.timeoutMs / 4);
    later(context, () => {
      cutSite(context);
      slowDisks(context.cluster, 0);
      later(context, () => cutHolder(context));
    });
  },
  // The holder's member is the leader, so only the confirmation of a quorum keeps it from replying to renewals.
  [LEADER_CUT_OFF]: cutSiteUnawares,
} satisfies Record<string, (context: HoldFaultContext) => void>;

export type HoldFault = keyof typeof HOLD_FAULTS;
