import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { Network } from "../../../../src/base/ports.ts";
import type { EnsembleSettings } from "../../../../src/config/config.ts";
import { LeasePromises } from "../../../../src/core/zab/leases/lease-promises.ts";
import { NO_LINEAGE } from "../../../../src/core/zab/lineage/lineage.ts";
import { encodeAck } from "../../../../src/core/zab/packets.ts";
import { Peer } from "../../../../src/core/zab/peer.ts";
import { LeaderTransfers } from "../../../../src/server/ensemble/leader-transfers.ts";
import { prepareMember } from "../../../../src/server/ensemble/member-start.ts";
import { connectMemberStorage } from "../../../../src/server/ensemble/member-storage.ts";
import { SafetyFiles } from "../../../../src/server/ensemble/safety/safety-files.ts";
import { VoteScreen } from "../../../../src/server/ensemble/safety/vote-screen.ts";
import { membershipOf } from "../../../support/core/membership.ts";
import { newDisk, openDirectory, zx } from "../../../support/data/storage.ts";
import { HeldCalls, nextTurn } from "../../../support/held-calls.ts";
import type { Overrides } from "../../../support/override.ts";
import {
  memberConfig,
  memberContext,
  newPorts,
  peerReady,
  runServer,
  serverContext,
} from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

/** Server 1 of three, whose peers refuse every connection. No socket is real. */
async function start(ensemble: Overrides<EnsembleSettings> = {}) {
  const clock = new VirtualClock();
  const dial = vi.fn<Network["dial"]>((_options, _opened, failed) => clock.after(1, () => failed("refused")));
  const { server, parts } = await runServer(memberConfig({ ensemble }), { network: { dial } }, clock);
  await clock.advance(100);
  return { dial, parts, stop: () => clock.runUntil(server.close()) };
}

test("a restart during a reconfig also asks the proposed voters", async () => {
  const { dial, stop } = await start({ lastSeenMembership: membershipOf([1, 2, 3, 4], 5) });
  await stop();
  expect(dial.mock.calls.map(([{ to }]) => to.host)).toContain("h4");
});

test("the votes of unreachable peers are withdrawn", async () => {
  const withdrawn = vi.spyOn(VoteScreen.prototype, "unreachable");
  await (await start()).stop();
  expect(new Set(withdrawn.mock.calls.flat())).toEqual(new Set([2, 3]));
});

test("a stop ends the wait for a leader transfer", async () => {
  const close = vi.spyOn(LeaderTransfers.prototype, "close");
  await (await start()).stop();
  expect(close).toHaveBeenCalled();
});

test.each([{ hasTls: true }, { isPortUnified: true }, { sasl: { isEnabled: true } }])(
  "%j alone secures the links",
  async (settings) => {
    const [disk, open] = [newDisk(), vi.fn()];
    const modules = { quorumSecurity: async () => ({ QuorumSecurity: { open } }) };
    await prepareMember(
      memberConfig({ ensemble: settings }),
      newPorts({ disk, modules }),
      serverContext({ storage: { directory: await openDirectory(disk) } }).storage,
    );
    expect(open).toHaveBeenCalledOnce();
  },
);

test("a reconfig is acknowledged only when it is stored, and a failure stops the server", async () => {
  const [writes, send, failed] = [new HeldCalls(), vi.fn(), vi.fn()];
  const { durable } = connectMemberStorage(
    memberContext({
      start: { memberships: { update: writes.call } },
      step() {},
      failed,
    }),
    send,
  );
  const acks = [1, 2].map((zxid) => ({ link: 1, bytes: encodeAck(zx(zxid)) }));
  const memberships = { committed: membershipOf([1, 2]), lastSeen: null };
  for (const ack of acks) durable.add(peerReady({ memberships, sendAfterPersist: [ack] }));
  await nextTurn();
  expect(send).not.toHaveBeenCalled();
  await writes.resolve(0);
  await writes.reject(1, new Error("failed"));
  expect(send.mock.calls).toEqual([[[acks[0]]]]);
  expect(failed).toHaveBeenCalledOnce();
});

test("the timing of the promises before a restart still binds the member", async () => {
  const timing = { tickMs: 5000, syncLimitMs: 25_000 };
  vi.spyOn(SafetyFiles.prototype, "read").mockResolvedValue({
    lineage: NO_LINEAGE,
    committed: zx(0),
    timing,
  });
  const noted = vi.spyOn(LeasePromises.prototype, "noteTiming").mockReturnValue();
  await (await start()).stop();
  expect(noted).toHaveBeenCalledWith(timing);
});

test("a stop releases the requests that wait for a hold", async () => {
  const { parts, stop } = await start();
  const holding = vi.spyOn(Peer.prototype, "isHolding", "get").mockReturnValueOnce(true);
  expect(parts.hold!.isHolding).toBe(true);
  await stop();
  holding.mockReturnValue(true);
  expect(parts.hold!.isHolding).toBe(false);
});
