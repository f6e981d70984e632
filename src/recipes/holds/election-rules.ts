import { MisuseError } from "../../client/index.ts";
import type { Layout } from "../shared/argument-schemas.ts";
import { type ContentionRules, nextLower } from "./contention.ts";

/** The ends of the names that Curator and kazoo give to the contenders for a lock or a leadership. */
const CONTENDER_NAME = /(?:lock-|latch-|__READ__|__WRIT__|__lock__|__rlock__)-?\d{10}$/;
const LATCH_NAME = /latch-\d{10}$/;

/** All kinds of locks and elections wait in one queue, because a path could otherwise have a holder of each kind. */
export function isContender(name: string): boolean {
  return CONTENDER_NAME.test(name);
}

/** Returns the contention rules of a lock, which allow one holder at a time. */
export function exclusiveRules(layout: Layout): ContentionRules {
  return {
    layout,
    marker: layout === "curator" ? "lock-" : "__lock__",
    blockerOf: nextLower,
    isContender,
  };
}

/**
 * Returns the rules of one candidate in an election. The znodes of a `LeaderLatch` have names of their own, whereas all
 * other candidates use the names of a lock.
 * @param onMixture called once if the queue has both kinds
 */
export function electionRules(kind: Layout | "latch", onMixture: (error: Error) => void): ContentionRules {
  const own = kind === "latch" ? { ...exclusiveRules("curator"), marker: "latch-" } : exclusiveRules(kind);
  let isReported = false;
  return {
    ...own,
    onListed(names) {
      const latches = names.filter((name) => LATCH_NAME.test(name)).length;
      if (isReported || latches === 0 || latches === names.length) return;
      isReported = true;
      onMixture(new MisuseError(MIXTURE));
    },
  };
}

const MIXTURE =
  "the election has a mixture of candidates: a LeaderLatch, and a LeaderSelector, a Lock or `menagerie elect`. " +
  "A Lock on this path waits for the leader, even in the leader's own process, so give it another path. " +
  "Use one kind of candidate, because Curator elects one leader of each";
