import { expect, test } from "vitest";
import {
  CHECKED_SILENCE,
  checkedSilence,
  expectsPings,
  isDeadlocked,
  isTakingReplies,
  type SilentClient,
  WAITING_SILENCE,
} from "../../../src/protocol/flow-control.ts";

const SILENT: SilentClient = {
  isPinging: false,
  pingsWhileReceiving: false,
  isDelayed: false,
  hasNewReply: false,
  eventBytes: 0,
};
const RESUMED = { isPinging: true, isDelayed: true, hasNewReply: true };

test.each([
  [{}, 65_536, false, CHECKED_SILENCE],
  [{}, 65_537, false, WAITING_SILENCE],
  [{ isDelayed: true }, 0, false, WAITING_SILENCE],
  [RESUMED, 65_536, false, WAITING_SILENCE],
  [RESUMED, 65_537, true, WAITING_SILENCE],
  [{ ...RESUMED, pingsWhileReceiving: true }, 0, true, CHECKED_SILENCE],
  [{ ...RESUMED, hasNewReply: false }, 0, true, CHECKED_SILENCE],
  [{ ...RESUMED, isDelayed: false }, 0, true, CHECKED_SILENCE],
])("a client with %j and %d bytes of output must ping: %s", (fields, bytes, ...expected) => {
  const client = { ...SILENT, ...fields };
  expect([expectsPings(client, bytes), checkedSilence(client, bytes)]).toEqual(expected);
});

test.each([
  [{}, 4096, true, false],
  [{}, 4097, true, true],
  [{}, 4097, false, false],
  [{ eventBytes: 5000 }, 5000, true, false],
  [{ eventBytes: 5000 }, 5001, true, true],
  [{ isDelayed: true }, 0, false, true],
  [{ isDelayed: true }, 1, false, false],
  [{ isDelayed: true }, 1, true, true],
])(
  "a client with %j and %d pending bytes (moving: %s) takes replies: %s",
  (fields, pendingBytes, isMoving, expected) => {
    expect(isTakingReplies({ ...SILENT, ...fields }, { pendingBytes, isMoving })).toBe(expected);
  },
);

test("a blocked connection is deadlocked after two checks", () => {
  expect([199, 200].map((ms) => isDeadlocked(ms, 1600))).toEqual([false, true]);
});
