import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { BareMember, LEADER } from "../../../bench/ceiling/bare-member.ts";
import { FrameSplitter } from "../../../bench/load/frame-splitter.ts";

const IDS = [0, 1, LEADER];

/** Three members whose disks complete a write only when the test triggers it. Their packets arrive in small chunks. */
function ensemble() {
  const disks = IDS.map(() => ({ text: "", finish() {} }));
  const socketTo = (id: number) => {
    const packets = new FrameSplitter((bytes, at, end) => members[id]!.receive(bytes, at, end));
    const deliver = (bytes: Buffer): void => {
      for (let at = 0; at < bytes.length; at += 3)
        packets.push(bytes.subarray(at), Math.min(3, bytes.length - at));
      members[id]!.release();
    };
    return { write: (bytes: Buffer) => setImmediate(deliver, Buffer.from(bytes)) };
  };
  const members: BareMember[] = IDS.map((id) => {
    const peers = id === LEADER ? [0, 1] : [LEADER];
    return new BareMember(id, peers.map(socketTo), (bytes, finish) => {
      disks[id] = { text: String(bytes), finish };
    });
  });
  return { members, disks };
}

async function deliverAll(): Promise<void> {
  for (let turn = 0; turn < 10; turn++) await nextTurn();
}

it.each(IDS.flatMap((origin) => IDS.map((first) => [origin, first] as const)))(
  "bare server %i replies to a write when two disks have it, and disk %i is the first",
  async (origin, first) => {
    const { members, disks } = ensemble();
    for (const text of ["one", "two"]) {
      let answers = 0;
      members[origin]!.append(Buffer.from(text));
      members[origin]!.whenDurable(() => answers++);
      await deliverAll();
      expect(disks.map((disk) => disk.text)).toEqual([text, text, text]);
      for (const [step, expected] of [0, 1, 1].entries()) {
        disks[(first + step) % 3]!.finish();
        await deliverAll();
        expect(answers).toBe(expected);
      }
    }
  },
);
