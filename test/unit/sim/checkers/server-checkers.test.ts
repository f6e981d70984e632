import { describe, expect, it } from "vitest";
import { Alive } from "../../../../sim/checkers/alive.ts";
import { MembershipChecker } from "../../../../sim/checkers/membership.ts";
import { ServiceChecker } from "../../../../sim/checkers/service.ts";
import { Startable } from "../../../../sim/checkers/startable.ts";
import type { Observation } from "../../../../sim/observe/observation.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { FakeFacts, fromLeader, fromLearner, quiet, show, started, txn, z } from "./bad-history.ts";

const { ACK, NEWLEADER, UPTODATE } = PacketType;

describe("service", () => {
  it("fails if a leader does not wait for the acknowledgement", () => {
    const sent = [fromLeader(NEWLEADER, z(1, 0)), fromLeader(UPTODATE, -1 as Zxid)];
    expect(show(new ServiceChecker(), new FakeFacts(), ...sent)[1]).toMatch(/which it has not acknowledged/);
  });

  it("fails if a server replies before it may serve, also after a new election", () => {
    const facts = new FakeFacts();
    const checker = new ServiceChecker();
    const served = (server: number): Observation => ({ kind: "served", server, as: "member" });
    expect(show(checker, facts, started(1), served(1))[1]).toMatch(/before it may/);
    const sync = [fromLeader(NEWLEADER, z(1, 0)), fromLearner(ACK, z(1, 0), null, "arrived"), served(3)];
    expect(show(checker, facts, ...sync)).toEqual([quiet, quiet, quiet]);
    const uptodate = fromLeader(UPTODATE, -1 as Zxid, undefined, "arrived");
    expect(show(checker, facts, uptodate, served(1))).toEqual([quiet, quiet]);
    const notification = { state: 0, leader: 1, zxid: z(0, 0), round: 2, peerEpoch: 1 };
    const looking: Observation = { kind: "voted", from: 1, to: 2, notification };
    expect(show(checker, facts, looking, served(1))).toEqual([quiet, quiet]);
    facts.nowMs++;
    expect(show(checker, facts, served(1))[0]).toMatch(/before it may/);
  });
});

describe("membership", () => {
  it("fails if a server activates an uncommitted or older configuration", () => {
    const facts = new FakeFacts();
    const checker = new MembershipChecker();
    const disk = facts.durable(1);
    const probe = (version: Zxid): string | undefined => {
      disk.configVersion = version;
      return checker.see({ kind: "durable", server: 1 }, facts);
    };
    expect(probe(z(1, 0))).toBe(quiet);
    expect(probe(z(1, 2))).toMatch(/nobody ever logged/);
    facts.log(z(1, 1), z(0, 0));
    const lines = ["server.1=s1:1:2:participant;3", "server.2=s2:1:2:observer;3"];
    const data = new TextEncoder().encode([...lines, "version=100000002"].join("\n"));
    const reconfig = { type: OpCode.reconfig, path: "/zookeeper/config", data, version: -1 } as const;
    facts.history.add(z(1, 2), z(1, 1), txn(z(1, 2), reconfig));
    facts.commit(z(1, 2));
    expect(probe(z(1, 1))).toMatch(/goes back/);
    disk.configLines = lines;
    expect(probe(z(1, 2))).toBe(quiet);
    facts.log(z(1, 3), z(1, 2));
    facts.commit(z(1, 3));
    expect(probe(z(1, 3))).toMatch(/another txn/);
    expect(checker.see({ kind: "configured", server: 1 }, facts)).toBe(quiet);
    disk.configLines = lines.slice(1);
    expect(probe(z(1, 2))).toMatch(/it has stored/);
  });
});

describe("startable", () => {
  it("fails if a server rejects its own data, unless that is expected", () => {
    const refused = (isExpected: boolean): Observation => ({
      kind: "refused",
      server: 2,
      reason: "torn",
      isExpected,
    });
    expect(show(new Startable(), new FakeFacts(), refused(true), refused(false))).toEqual([
      quiet,
      expect.stringMatching(/torn/),
    ]);
  });
});

describe("alive", () => {
  it("fails if a server exits by itself", () => {
    const failed = (isExpected: boolean): Observation => ({
      kind: "failed",
      server: 1,
      reason: "invariant",
      isExpected,
    });
    const output = show(new Alive(), new FakeFacts(), failed(true), failed(false));
    expect(output).toEqual([quiet, expect.stringMatching(/ended by itself: invariant/)]);
  });
});
