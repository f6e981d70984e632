import { expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { int, long, record } from "../../../../../src/protocol/record.ts";
import { ZXID_NONE } from "../../../../../src/protocol/zxid.ts";
import {
  type RepairMessage,
  repairMessageIn,
} from "../../../../../src/server/ensemble/repair/repair-wire.ts";
import { SafetyHalt } from "../../../../../src/server/ensemble/safety/safety-halt.ts";
import { SILENT_LOG } from "../../../../../src/server/start-server.ts";
import { membershipOf } from "../../../../support/core/membership.ts";
import { override } from "../../../../support/override.ts";
import { memberContext, newPeer } from "../../../../support/servers/server-parts.ts";

const Epoch = record("Epoch", { epoch: int, id: long });
const [OLD, CURRENT, PROPOSED] = [
  { epoch: 1, id: 11 },
  { epoch: 2, id: 22 },
  { epoch: 3, id: 33 },
];
const VALID_TICKS = 5;

/** A member of an ensemble with the voters 1 to 3 and the observer 4. */
function member(sid = 2) {
  const machine = newPeer({
    sid,
    view: { committed: membershipOf([1, 2, 3, -4]) },
    lineage: { lineage: { epochs: [OLD, CURRENT] }, latest: { epochs: [OLD, CURRENT, PROPOSED] } },
  });
  const lineage = machine.lineage!;
  const steps: string[] = [];
  const sent: string[] = [];
  const error = vi.fn();
  const halt = new SafetyHalt(
    memberContext({
      config: { ensemble: { syncLimitTicks: VALID_TICKS } },
      machine,
      ports: { clock: new VirtualClock(), log: { ...SILENT_LOG, error } },
      step: ({ kind }: { kind: string }) => steps.push(kind),
      notify(to: number, payload: Uint8Array) {
        const { kind, bytes } = repairMessageIn(payload)!;
        sent.push(`${kind} ${Epoch.decode(bytes).id} to ${to}`);
      },
    }),
  );
  return {
    halt,
    lineage,
    steps,
    sent,
    error,
    receive: (from: number, kind: RepairMessage["kind"], epoch: typeof OLD) =>
      halt.received(from, { after: ZXID_NONE, skip: 0, kind, bytes: Epoch.encode(epoch) }),
    tick(count: number) {
      for (let done = 0; done < count; done++) halt.tick();
    },
    objectTo(...epochs: object[]) {
      override(lineage, { rejection: { objects: true, epochs, detail: "" } });
      halt.afterTurn();
    },
  };
}

test.each([
  [1, OLD, ["halt"]],
  [1, CURRENT, ["halt"]],
  [1, { ...CURRENT, id: 23 }, []],
  [1, PROPOSED, ["halt", "resume"]],
  [4, CURRENT, []],
  [4, PROPOSED, []],
])("an objection of server %i to %j causes %j", (from, epoch, expected) => {
  const { receive, steps } = member();
  receive(from, "objection", epoch);
  expect(steps).toEqual(expected);
});

test("each halt is logged, and lasts until the last objector has fallen silent", () => {
  const { receive, steps, sent, tick, lineage, error } = member();
  for (const halts of [1, 2]) {
    for (const from of [1, 3]) {
      receive(from, "objection", CURRENT);
      receive(from, "objection", PROPOSED);
      tick(VALID_TICKS - 1);
    }
    expect(steps.splice(0)).toEqual(["halt"]);
    expect(sent.splice(0)).toEqual(["halted 22 to 1", "halted 22 to 3"]);
    expect(lineage.halt).toMatchObject({ state: "halted", server: 3 });
    tick(1);
    expect([steps.splice(0), lineage.halt]).toEqual([["resume"], undefined]);
    expect(error).toHaveBeenCalledTimes(halts);
  }
});

test("a voter sends each new objection to all others at once, and repeats it on each tick", () => {
  const { objectTo, sent, tick, halt } = member();
  for (const id of [22, 23]) {
    const expected = [1, 3, 4].map((to) => `objection ${id} to ${to}`);
    objectTo(OLD, { epoch: 2, id });
    halt.afterTurn();
    expect(sent.splice(0)).toEqual(expected);
    tick(1);
    expect(sent.splice(0)).toEqual(expected);
  }
});

test("an observer sends no objection", () => {
  const { objectTo, sent } = member(4);
  objectTo(CURRENT);
  expect(sent).toEqual([]);
});

test("an objector reports a halt, also in reply to votes, only while its current objection is confirmed", () => {
  const { objectTo, sent, tick, halt, receive, lineage } = member();
  const reports = () => {
    sent.length = 0;
    halt.voteReceived(3);
    return [sent.length > 0, lineage.halt !== undefined];
  };
  objectTo(CURRENT);
  receive(1, "halted", OLD);
  expect(reports()).toEqual([false, false]);
  receive(1, "halted", CURRENT);
  tick(VALID_TICKS - 1);
  expect(reports()).toEqual([true, true]);
  tick(1);
  expect(reports()).toEqual([false, false]);
});

test("a halted objector keeps naming the voter that has halted it", () => {
  const { objectTo, receive, lineage } = member();
  objectTo(PROPOSED);
  receive(3, "objection", CURRENT);
  receive(1, "halted", PROPOSED);
  expect(lineage.halt).toMatchObject({ server: 3 });
});
