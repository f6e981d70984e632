import { expect, it } from "vitest";

const { DNS_CACHE_MS, DOWN_MS, nextStep } = await import(
  new URL("../../../../deploy/helm/menagerie/scripts/rollout-plan.mjs", import.meta.url).href
);

const LONG = 10 * DOWN_MS;
const DOWN = { placement: "scheduled", state: "unreachable", isReady: false, stableMs: LONG };
const UP = { ...DOWN, state: "follower", isReady: true };
const KINDS: Record<string, object> = {
  follower: UP,
  leader: { ...UP, state: "leader" },
  young: { ...UP, stableMs: 0 },
  moved: { ...UP, stableMs: DNS_CACHE_MS - 1 },
  // Readiness lags behind the server, and a node that is cut off from the API makes its pods unready.
  failing: { ...UP, state: "unreachable" },
  cutOff: { ...UP, isReady: false },
  looking: { ...DOWN, state: "not serving" },
  electing: { ...DOWN, state: "not serving", stableMs: 0 },
  crashed: DOWN,
  pending: { ...DOWN, placement: "unscheduled" },
  terminating: { ...UP, placement: "terminating" },
  stuck: { ...DOWN, placement: "stuck" },
};

/** A pod is one of KINDS. `+` marks the new template, and `=` the same template from before the rollout. */
function stepFor(text: string, hasSurplus = false): string {
  const pods = text.split(" ").map((word, ordinal) => ({
    ...KINDS[word.replace(/[+=]$/, "")],
    name: `zk-${ordinal}`,
    isUpdated: /[+=]$/.test(word),
    isRecent: word.endsWith("+"),
  }));
  const { kind, pod } = nextStep(pods, { minReadyMs: 1000, hasSurplus });
  return pod === undefined ? kind : `${kind} ${pod.name}`;
}

it.each([
  ["follower follower leader", "evict zk-1"],
  ["follower+ follower+ leader", "evict zk-2"],
  ["follower+ young+ leader", "wait"],
  // Only an election needs the new addresses.
  ["follower moved+ leader", "evict zk-0"],
  ["follower+ moved+ leader", "wait"],
  ["follower+ follower+ leader+", "done"],
  ["pending+ follower+ leader+", "wait"],
  ["leader", "evict zk-0"],
  ["leader follower", "wait"],
  ["pending follower leader", "delete zk-0"],
  ["pending+ follower leader", "wait"],
  ["crashed follower+ leader", "delete zk-0"],
  ["electing electing electing", "wait"],
  // A template that has not been seen to work gets one pod.
  ["looking crashed crashed+", "wait"],
  ["looking looking pending+", "wait"],
  ["crashed leader follower follower crashed=", "wait"],
  ["crashed leader follower follower looking+", "wait"],
  // Without a quorum, no pod can become ready before the next one is repaired.
  ["crashed crashed looking+", "delete zk-1"],
  ["crashed pending pending", "delete zk-0"],
  ["looking crashed pending", "delete zk-0"],
  ["pending= crashed crashed", "delete zk-2"],
  ["stuck crashed crashed", "delete zk-2"],
])("with the pods %s, the step is: %s", (pods, step) => {
  expect(stepFor(pods)).toBe(step);
});

it("no pod is evicted while stopped servers may still be voters", () => {
  expect(stepFor("follower follower leader", true)).toBe("wait");
});

it("in every state of three pods, a serving pod is replaced only if the other two are serving and ready", () => {
  const words = Object.keys(KINDS).flatMap((kind) => [kind, `${kind}+`]);
  const states = words.flatMap((a) => words.flatMap((b) => words.map((c) => [a, b, c])));
  const unsafe = states.filter((pods) => {
    const ordinal = /\d$/.exec(stepFor(pods.join(" ")))?.[0];
    if (ordinal === undefined || /^(looking|crashed|pending)$/.test(pods[Number(ordinal)]!)) return false;
    return !pods.every((pod) => /^(follower|moved|leader)/.test(pod));
  });
  expect(unsafe).toEqual([]);
});
