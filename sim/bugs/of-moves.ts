import { ConnectionTracker } from "../../src/client/move/connection-tracker.ts";
import { JournalIndex } from "../../src/core/move/journal-index.ts";
import { Replay } from "../../src/core/move/replay.ts";
import { SessionMoves } from "../../src/core/pipeline/move/session-moves.ts";
import { Prepare } from "../../src/core/pipeline/stages/prepare.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import type { KnownBug } from "./known-bug.ts";

/** Replaces members of a prototype, and returns the function that restores them. */
export function patched<T extends object>(prototype: T, replacement: Partial<T> & ThisType<T>): () => void {
  const keys = Object.keys(replacement);
  const before = keys.map((key) => Object.getOwnPropertyDescriptor(prototype, key)!);
  for (const key of keys)
    Object.defineProperty(prototype, key, Object.getOwnPropertyDescriptor(replacement, key)!);
  return () => {
    for (const [at, key] of keys.entries()) Object.defineProperty(prototype, key, before[at]!);
  };
}

const { replyToRead } = Replay.prototype;
const { checkSession } = Prepare.prototype;
const OF_MOVES = { source: "decision 51", movesSessions: true } as const;

/** Bugs in moving a session between servers. */
export const BUGS_OF_MOVES: readonly KnownBug[] = [
  {
    name: "moved-write-sent-twice",
    ...OF_MOVES,
    detectedBy: ["exactly-once"],
    seed: 2,
    patch: () => patched(JournalIndex.prototype, { recordsOf: () => [] }),
  },
  {
    name: "events-of-move-lost",
    ...OF_MOVES,
    detectedBy: ["transparency", "watch-order"],
    seed: 2,
    patch: () => patched(Replay.prototype, { replayEvents() {} }),
  },
  {
    name: "credentials-left-behind",
    ...OF_MOVES,
    detectedBy: ["credentials"],
    seed: 1,
    patch: () =>
      patched(ConnectionTracker.prototype, {
        get credentials() {
          return [];
        },
      }),
  },
];

// These bugs need a break at the right moment, so scripts plant them.

/** The next server replays without waiting for its move record. */
export const replaysBeforeFence = (): (() => void) => patched(SessionMoves.prototype, { awaitFence() {} });

/** A read is answered as of the session's next write. */
export const readsSeeLaterWrites = (): (() => void) =>
  patched(Replay.prototype, {
    replyToRead(frame, _zxid, writeZxid) {
      replyToRead.call(this, frame, writeZxid, writeZxid);
    },
  });

/** The leader accepts a write from a server that the session has left. */
export const acceptsAbandonedWrites = (): (() => void) =>
  patched(Prepare.prototype, {
    checkSession() {
      const err = checkSession.call(this);
      return err === ErrorCode.SESSIONMOVED ? ErrorCode.OK : err;
    },
  });
