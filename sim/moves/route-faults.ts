import type { ScriptedCluster } from "../damage/scripted-cluster.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { OTHER, restartWithUsers } from "./secured-cluster.ts";

export interface FaultContext {
  readonly cluster: ScriptedCluster;
  readonly leader: VirtualMember;
  readonly followers: readonly [VirtualMember, VirtualMember, ...VirtualMember[]];
  /** The length of a pause, a lag or a flush. */
  readonly ms: number;
}

function pause({ cluster, ms }: FaultContext, member: VirtualMember): void {
  member.pause();
  cluster.clock.after(ms, () => member.resume());
}

function lag({ cluster, leader, followers, ms }: FaultContext): void {
  cluster.network.path(leader.host, followers[0].host).slowerByMs = ms;
}

function slowDisks({ cluster, ms }: FaultContext): void {
  for (const member of cluster.members) member.diskSlowerByMs = ms / 4;
}

/** The faults under which the routes are compared. Each lasts until the end of the run, except for a pause. */
export const ROUTE_FAULTS = {
  "a follower is killed": ({ followers }) => followers[0].kill(),
  "a follower loses power": ({ followers }) => followers[0].powerFailed("lost"),
  "a follower pauses": (context) => pause(context, context.followers[0]),
  "a follower lags": lag,
  "a follower has a slow disk"({ followers, ms }) {
    followers[0].diskSlowerByMs = ms;
  },
  "a follower rejects the login": ({ followers }) => restartWithUsers(followers[0], [OTHER]),
  "a follower lags and another is killed"(context) {
    lag(context);
    context.followers[1].kill();
  },
  "a follower rejects the login and another stops"({ cluster, followers }) {
    restartWithUsers(followers[0], [OTHER]);
    cluster.clock.after(3000, () => followers[1].stop());
  },
  "the leader stops": ({ leader }) => leader.stop(),
  "the leader is killed": ({ leader }) => leader.kill(),
  "the leader loses power": ({ leader }) => leader.powerFailed("lost"),
  "the leader pauses": (context) => pause(context, context.leader),
  "all disks are slow": slowDisks,
  "all disks are slow and a follower pauses"(context) {
    slowDisks(context);
    pause(context, context.followers[0]);
  },
  "all disks are slow and the leader is killed"(context) {
    slowDisks(context);
    context.leader.kill();
  },
  "all disks are slow and a follower is killed"(context) {
    slowDisks(context);
    context.cluster.clock.after(context.ms / 2, () => context.followers[0].kill());
  },
} satisfies Record<string, (context: FaultContext) => void>;

export type RouteFault = keyof typeof ROUTE_FAULTS;
