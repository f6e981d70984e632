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

const { answerRead } = Replay.prototype;
const { checkSession } = Prepare.prototype;
const OF_MOVES = { source: "decision 51", movesSessions: true } as const;

/** Bugs in moving a session between servers. */
export const BUGS_OF_MOVES: readonly KnownBug[] = [
  {
    name: "moved-write-sent-twice",
    ...OF_MOVES,
    detectedBy: ["exactly-once"],
    seed: 1,
    patch: () => patched(JournalIndex.prototype, { recordsOf: () => [] }),
  },
  {
    name: "events-of-move-lost",
    ...OF_MOVES,
    detectedBy: ["transparency", "watch-order"],
    seed: 1,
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

/** Bugs that need a break at the right moment. The nemesis leaves too little traffic, so a script plants them. */
export const RARE_BUGS_OF_MOVES: readonly Pick<KnownBug, "name" | "detectedBy" | "patch">[] = [
  {
    name: "replay-before-fence",
    detectedBy: ["exactly-once", "request-order", "transparency", "session-order"],
    patch: () => patched(SessionMoves.prototype, { awaitFence() {} }),
  },
  {
    name: "moved-read-sees-later-write",
    detectedBy: ["transparency"],
    patch: () =>
      patched(Replay.prototype, {
        answerRead(frame, _zxid, writeZxid) {
          answerRead.call(this, frame, writeZxid, writeZxid);
        },
      }),
  },
  {
    name: "abandoned-write-accepted",
    detectedBy: ["exactly-once", "request-order"],
    patch: () =>
      patched(Prepare.prototype, {
        checkSession() {
          const err = checkSession.call(this);
          return err === ErrorCode.SESSIONMOVED ? ErrorCode.OK : err;
        },
      }),
  },
];
