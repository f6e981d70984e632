import { MisuseError } from "../../client/index.ts";
import type { Layout } from "../shared/argument-schemas.ts";
import { type ContentionRules, nextLower } from "./contention.ts";

/** The ends of the names that kazoo (`__lock__`) and Curator (`lock-`) give to the contenders for a lock. */
const LOCK_NAME = /(?:__lock__|lock-)-?\d{10}$/;
const LATCH_NAME = /latch-\d{10}$/;

/** Returns the contention rules of a lock, which allow one holder at a time. */
export function exclusiveRules(layout: Layout): ContentionRules {
  return {
    layout,
    marker: layout === "curator" ? "lock-" : "__lock__",
    blockerOf: nextLower,
    isContender: (name) => LOCK_NAME.test(name),
  };
}

/**
 * Returns the rules of one candidate in an election. The znodes of a `LeaderLatch` have names of their own, whereas all
 * other candidates use the names of a lock. Both kinds wait in one queue, because a path could otherwise have two
 * leaders, one of each kind.
 * @param onMixture called once if the queue has both kinds
 */
export function electionRules(kind: Layout | "latch", onMixture: (error: Error) => void): ContentionRules {
  const own = kind === "latch" ? { ...exclusiveRules("curator"), marker: "latch-" } : exclusiveRules(kind);
  let isReported = false;
  return {
    ...own,
    isContender: (name) => LOCK_NAME.test(name) || LATCH_NAME.test(name),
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
  "Use one kind, because Curator elects one leader of each";
