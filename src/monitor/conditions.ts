import { NEXT_STEPS } from "../admin/safety-report.ts";

/** What a health condition means, and the one piece of advice that every tool gives for it. */
export interface Condition {
  readonly meaning: string;
  readonly fix: string;
}

/** How to replace the data of one member with that of the leader. */
export const RESYNC =
  "Stop this member, and compare it with the others by menagerie recover. Use its --discard only while the others " +
  "serve without this one; see docs/guides/recovery.md.";

/**
 * The conditions that the doctor shares with `status`, `top` or the dashboard, by the id of the doctor's check.
 * health-rules.ts has the tests for running servers, and unusual-settings.ts those for the dashboard's settings.
 */
export const CONDITIONS = {
  "ensemble-halted": {
    meaning: "A voter holds committed txns that the others lack, so no member serves.",
    fix: NEXT_STEPS.halted,
  },
  "server-stays-out": {
    meaning:
      "Its data does not belong to the ensemble's history. It neither votes nor serves, and keeps its files.",
    fix: NEXT_STEPS["staying-out"],
  },
  "doubtful-txns": {
    meaning: "The ensemble serves without these txns, and clients may have been told that they succeeded.",
    fix: NEXT_STEPS.doubtful,
  },
  "server-unreachable": {
    meaning: "It is down or hangs, the address is not its client port, or the port needs TLS.",
    fix:
      "Check the address and the network. If the server is down, run menagerie doctor on its zoo.cfg, and start it. " +
      "For a TLS port, use --client-configuration.",
  },
  "no-quorum": {
    meaning: "No client of these servers can write or open a session.",
    // Scripts match the first sentence in the output of `zkServer.sh status`.
    fix:
      "Start more of the other servers; more than half of the servers that may vote must reach each other, and their " +
      "logs show why they cannot. Check their quorum and election ports. " +
      "If a majority is lost permanently, run menagerie recover.",
  },
  "server-not-joined": {
    meaning:
      "It serves no clients, although it answers ruok. It may be cut off, syncing, or repairing its data.",
    fix: "Read its log. Check its quorum and election ports, and that initLimit is long enough for a snapshot.",
  },
  "several-leaders": {
    meaning: "If this lasts longer than syncLimit, they are separate ensembles with separate data.",
    fix:
      "Compare their server lines. Stop the clients and save both trees before you merge the servers " +
      "with menagerie recover.",
  },
  "standalone-among-members": {
    meaning: "It replicates nothing. Clients with this list of servers see different trees.",
    fix:
      "If it is meant to be alone, examine it alone. If the others are an ensemble with the right data, back this " +
      "server up, stop it, give it the ensemble's server lines, and empty it by menagerie recover with --discard.",
  },
  "voters-missing": {
    meaning: "The ensemble survives fewer failures than planned, and perhaps none.",
    fix: "Bring the missing voters back before you restart any other.",
  },
  "server-behind": {
    meaning: "Its clients read old data and get their watch events late.",
    fix: "Check its disk, its CPU and its network to the leader.",
  },
  "digest-mismatch": {
    meaning:
      "Its tree differs from the leader's. If all followers report this, the leader is the one that is wrong.",
    fix: `An Apache follower or observer is healthy if a write does not raise its count. If several members report this, back up each and compare the trees first. For the wrong member: ${RESYNC}`,
  },
  "digest-mismatch-past": {
    meaning: "A healthy Apache member counts some while it completes a snapshot from its leader.",
    fix: "Nothing is wrong unless a successful write raises the count on a follower or an observer. A restart resets it.",
  },
  "rules-not-enforced": {
    meaning: "A client evades limits, blocks and restrictions by connecting to that member.",
    fix: "Upgrade or migrate the member, or keep clients away from it.",
  },
  "server-disk-nearly-full": {
    meaning: "A server stops when it cannot write its log.",
    fix: "Run menagerie purge, set autopurge.purgeInterval, or enlarge the disk. Never delete logs by hand.",
  },
  "descriptors-nearly-used": {
    meaning: "At the limit it can neither accept a client nor open its next log.",
    fix: "Raise the limit (ulimit -n, or LimitNOFILE), or find the leaking client with menagerie top.",
  },
  "requests-queued": {
    meaning: "Requests arrive faster than the server answers them.",
    fix: "Find the busiest clients with menagerie top, and check the disks of the voters.",
  },
  "fsync-slow": {
    meaning: "Every write waits for the disks of a quorum. Longer stalls cause elections.",
    fix: "Give dataLogDir a device of its own, and check the I/O limits of its volume.",
  },
  "pause-longer-than-session": {
    meaning: "Such a pause can expire sessions and drop the server from the quorum.",
    fix: "Check its heap, swapping, CPU limits and snapshots of its virtual machine.",
  },
  "reconnect-storm": {
    meaning: "Clients reconnect in a loop, or open a session for each operation.",
    fix: "Find them with menagerie top. connection_throttle_tokens protects the server meanwhile.",
  },
  "force-sync-off": {
    meaning: "A power failure can lose acknowledged writes.",
    fix: "Remove forceSync=no. If writes are then too slow, give dataLogDir a fast device of its own.",
  },
  "digest-off": {
    meaning: "If the data of this server diverges from that of the others, this is not detected.",
    fix: "Remove the setting from all servers.",
  },
  "connections-unlimited": {
    meaning: "One client that leaks connections can use up all file descriptors.",
    fix: "Set maxClientCnxns. Behind a proxy, set maxCnxns.",
  },
  "acls-skipped": {
    meaning: "Every client may read, change and delete everything, and use reconfig if that is enabled.",
    fix: "Remove skipACL, and give administrators a superDigest.",
  },
  "costly-words-open": {
    meaning:
      "Anybody can list paths and sessions without logging in. With many watches that slows the server.",
    fix: "List only what you use, such as 4lw.commands.whitelist=srvr,ruok,mntr,conf,cons,envi.",
  },
  "purge-off": {
    meaning: "Old snapshots and logs stay until the disk is full, unless another job deletes them.",
    fix: "Set autopurge.purgeInterval=1 to purge every hour.",
  },
  "data-in-tmp": {
    meaning: "The system deletes old files there, and often all of them at a reboot.",
    fix: "Stop the server, move the directory to a place such as /var/lib/zookeeper, and change the setting.",
  },
} as const satisfies Record<string, Condition>;

export type ConditionId = keyof typeof CONDITIONS;

/** A row of {@link CONDITIONS} with its id. */
export function condition(id: ConditionId): Condition & { readonly id: string } {
  return { id, ...CONDITIONS[id] };
}
