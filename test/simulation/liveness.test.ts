import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ScriptedCluster } from "../../sim/damage/scripted-cluster.ts";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";
import { WorkloadClient } from "../../sim/run/ensemble-workload.ts";
import { MemberOperator } from "../../sim/shapes/member-operator.ts";
import { membershipTextOf, shapeOf } from "../../sim/shapes/shape.ts";
import { zooCfgOf } from "../../sim/shapes/zoo-cfg.ts";
import type { VirtualMember } from "../../sim/virtual/virtual-member.ts";
import { createPrng } from "../../src/base/prng.ts";
import { JoinMonitor } from "../../src/core/zab/failure-detection/join-monitor.ts";
import { encodeCommit, encodeProposal, PacketType } from "../../src/core/zab/packets.ts";
import type { Peer } from "../../src/core/zab/peer.ts";
import type { PeerInput } from "../../src/core/zab/peer-io.ts";
import { epochOf, makeZxid } from "../../src/protocol/zxid.ts";
import { LinkOutbox } from "../../src/server/ensemble/link-outbox.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";
import { IS_FULL_TIER } from "../support/suites/tiers.ts";

describe("the liveness checker", { timeout: 120_000 }, () => {
  /** So many idle actions that a client practically never chooses a write. */
  const idleActions = Array.from({ length: 100_000 }, () => async () => {});
  const withoutWrites = {
    seed: 1,
    shape: "plain",
    mode: "plain",
    faultsMs: 0,
    actions: () => idleActions,
  } as const;

  it("does not fail if a server's probe happens to choose no writes", async () => {
    await expectNoViolation(withoutWrites);
  });

  it.each([false, true])(
    "fails if the writes of a probe never get a reply (foreign: %s)",
    async (isForeign) => {
      const set = vi.spyOn(WorkloadClient.prototype, "set").mockReturnValue(new Promise(() => {}));
      onTestFinished(() => set.mockRestore());
      const { violation } = await runEnsemble({ ...withoutWrites, isForeign });
      expect(violation?.message).toMatch(/^no service at s1,s2,s3/);
    },
  );

  /** Tries the seeds with tiny limits, because a failure depends on the ensemble's shape and the writes in flight. */
  async function firstViolation(): Promise<string | undefined> {
    for (let seed = 6; seed <= 60; seed += 3) {
      const { violation } = await runEnsemble({ seed, shape: "plain", mode: "plain", faultsMs: 0 });
      if (violation !== undefined) return violation.message;
    }
    return undefined;
  }

  it.runIf(IS_FULL_TIER)("fails if a DIFF from memory counts towards the limit of its link", async () => {
    const { stream } = LinkOutbox.prototype;
    using _ = vi.spyOn(LinkOutbox.prototype, "stream").mockImplementation(function (this: LinkOutbox, item) {
      if (item.kind !== "txns") return stream.call(this, item);
      for (const { zxid, bytes } of item.txns) {
        this.send(encodeProposal(zxid, bytes));
        this.send(encodeCommit(zxid));
      }
    });
    expect(await firstViolation()).toContain("has missed writes");
  });

  it.runIf(IS_FULL_TIER)("fails if a member without a quorum port remains a candidate", async () => {
    using _ = vi.spyOn(JoinMonitor.prototype, "takeAbstention").mockReturnValue(false);
    expect(await firstViolation()).toMatch(/quorum port of s\d is unreachable/);
  });

  it("F52: lets the operator restart a leader of Apache learners for a server with a higher epoch", async () => {
    const lines: string[] = [];
    let isOffered = false;
    // Server 1 accepts an epoch that never begins.
    const step = (input: PeerInput, { sid }: Peer): PeerInput[] => {
      if (isOffered || sid !== 1 || input.kind !== "packet" || input.packet.type !== PacketType.LEADERINFO)
        return [input];
      isOffered = true;
      return [{ ...input, packet: { ...input.packet, zxid: makeZxid(epochOf(input.packet.zxid) + 1, 0) } }];
    };
    const run = { seed: 1, shape: "plain", faultsMs: 0, isForeign: true } as const;
    await expectNoViolation({ ...run, bug: { mutate: () => ({ step }) }, write: (line) => lines.push(line) });
    expect(lines.filter((line) => /OPERATOR the leader .* is restarted/.test(line))).toHaveLength(1);
  });

  it("lets the operator configure voters that fail to start, but only if a quorum needs them", async () => {
    await ScriptedCluster.run({ seed: 1 }, async (cluster) => {
      const { members, clock } = cluster;
      const shape = { ...shapeOf(1, 3, "plain"), observers: [], operator: "none" } as const;
      const operator = new MemberOperator({ members, shape, logEvent: () => {} });
      for (const member of members) member.start();
      operator.finish();
      await clock.runUntil(operator.step(cluster.client().client, createPrng(1)));
      const [first, second] = members;
      const omit = (member: VirtualMember): void => {
        const voters = shape.voters.filter((sid) => sid !== member.sid);
        member.kill();
        member.configure(zooCfgOf(member.sid, membershipTextOf({ ...shape, voters }), shape));
      };
      omit(first!);
      expect(operator.restoreQuorum()).toBe(false);
      omit(second!);
      expect(operator.restoreQuorum()).toBe(true);
      expect(await cluster.settle(10_000)).toBe(true);
    });
  });
});
