import { describe, expect, it } from "vitest";
import { decodeNotification, encodeNotification } from "../../../../../src/core/election/notification.ts";
import { makeZxid, ZXID_NONE } from "../../../../../src/protocol/zxid.ts";
import {
  claimIn,
  encodeStandalone,
  repairMessageIn,
  withRepairMessage,
} from "../../../../../src/server/ensemble/repair/repair-wire.ts";

const VOTE = encodeNotification(
  { state: "looking", leader: 1, zxid: ZXID_NONE, electionEpoch: 1, peerEpoch: 3 },
  Buffer.from("version=0"),
);
const REQUEST = { kind: "damaged", after: makeZxid(3, 7), skip: 5, bytes: Buffer.alloc(0) } as const;

describe("the messages of a repair", () => {
  it("leave the vote that carries a request unchanged", () => {
    const payload = withRepairMessage(VOTE, REQUEST);
    expect(decodeNotification(payload)).toEqual(decodeNotification(VOTE));
    expect(repairMessageIn(payload)).toEqual(REQUEST);
    expect(repairMessageIn(VOTE)).toBeUndefined();
  });

  it("carry records after a notification that no server counts", () => {
    const bytes = Buffer.from("records");
    const payload = encodeStandalone(2, { ...REQUEST, kind: "records", bytes });
    expect(decodeNotification(payload)).toMatchObject({ state: "observing", config: null });
    expect(repairMessageIn(payload)).toEqual({ ...REQUEST, kind: "records", bytes });
  });

  it("have -1 for the zxids that are missing", () => {
    const claims = ["", "0000000300000007"].map((hex) =>
      claimIn({ ...REQUEST, bytes: Buffer.from(hex, "hex") }),
    );
    expect(claims).toEqual([
      { readable: -1, committed: -1 },
      { readable: makeZxid(3, 7), committed: -1 },
    ]);
  });

  it.each([
    ["length", 0],
    ["kind", 4],
    ["zxid", 8],
  ])("are ignored if their %s is invalid", (_, at) => {
    const payload = withRepairMessage(VOTE, REQUEST);
    payload[VOTE.length + at] = 0x7f;
    expect(repairMessageIn(payload)).toBeUndefined();
  });
});
