// Decides the next step of a rollout. docs/internals/chart-controller.md gives the reasons for these rules.

/** A pod that has been unready for less time may be in an election or a restart, and return by itself. */
export const DOWN_MS = 15_000;
/** How long a cluster's DNS usually goes on returning the address of a pod that has been replaced. */
export const DNS_CACHE_MS = 30_000;

/**
 * @typedef {object} Pod One pod of the StatefulSet. A pod that does not exist yet is `terminating`.
 * @property {string} name
 * @property {"unscheduled" | "scheduled" | "terminating" | "stuck"} placement `stuck`: its deletion is overdue
 * @property {"leader" | "follower" | "not serving" | "unreachable"} state according to `srvr`
 * @property {boolean} isUpdated it has the newest pod template
 * @property {boolean} isRecent no outdated pod is newer, so it may have been created during this rollout
 * @property {boolean} isReady
 * @property {number} stableMs how long `isReady` has had its value
 *
 * @typedef {{ kind: "done" } | { kind: "wait", reason: string } | { kind: "evict" | "delete", pod: Pod }} Step
 */

/** @param {Pod} pod */
export const isServing = ({ state }) => state === "leader" || state === "follower";
/** @param {Pod} pod */
const isLeaving = ({ placement }) => placement === "terminating" || placement === "stuck";
/** @param {Pod} pod */
const isUp = (pod) => pod.isReady && isServing(pod) && !isLeaving(pod);
/** @param {Pod[]} pods */
const names = (pods) => pods.map(({ name }) => name).join(", ");
/** @returns {Step} */
const wait = (/** @type {string} */ reason) => ({ kind: "wait", reason });

/**
 * @param {Pod[]} pods one for each replica, by ordinal
 * @param {{ minReadyMs: number, hasSurplus: boolean }} facts `hasSurplus`: there may be more members than replicas
 * @returns {Step}
 */
export function nextStep(pods, { minReadyMs, hasSurplus }) {
  const outdated = pods.filter((pod) => !pod.isUpdated && !isLeaving(pod)).reverse();
  const repair = repairStep(pods, outdated);
  if (repair !== undefined) return repair;
  const down = pods.filter((pod) => !isUp(pod));
  if (down.length > 0)
    return wait(`Waiting for ${names(down)} to be ready. No serving pod is replaced until then.`);
  if (hasSurplus) return wait("Waiting for the removal of the members above the number of replicas.");
  if (outdated.length === 0) return { kind: "done" };
  if (pods.length === 2) return wait("A quorum of two needs both pods. Scale to three.");
  const young = pods.filter(({ stableMs }) => stableMs < minReadyMs);
  if (young.length > 0) return wait(`Waiting for ${names(young)} to stay ready for minReadySeconds.`);
  // The leader goes last, so that the leadership changes only once.
  const pod = outdated.find(({ state }) => state !== "leader") ?? outdated[0];
  // New pods have connected to the leader, but may need DNS to reach each other once it is gone.
  const moved = pods.filter((each) => each !== pod && each.stableMs < DNS_CACHE_MS);
  if (pod.state === "leader" && moved.length > 0)
    return wait(`Waiting for DNS caches to learn the addresses of ${names(moved)} before the leader stops.`);
  return { kind: "evict", pod };
}

/**
 * Replaces a pod that is not part of a quorum, which needs no other pod. Until the new template has been seen to work,
 * only one pod tries it.
 *
 * @param {Pod[]} pods
 * @param {Pod[]} outdated
 * @returns {Step | undefined}
 */
function repairStep(pods, outdated) {
  // A pod that cannot run for a reason of its own would say nothing about the template.
  const fitness = (/** @type {Pod} */ pod) =>
    Number(pod.state !== "unreachable") + Number(pod.placement === "scheduled");
  const [pod] = outdated.filter((each) => !isServing(each)).sort((a, b) => fitness(b) - fitness(a));
  if (pod === undefined || pod.isReady || pod.stableMs < DOWN_MS) return undefined;
  const hasQuorum = pods.some(isServing);
  const works = (/** @type {Pod} */ each) => (hasQuorum ? isServing(each) : each.state !== "unreachable");
  const isOnTrial = (/** @type {Pod} */ each) =>
    isLeaving(each) ? each.placement === "terminating" : each.isUpdated && (hasQuorum || each.isRecent);
  const trials = pods.filter(isOnTrial);
  if (trials.length === 0 || pods.some((each) => each.isUpdated && works(each)))
    return { kind: "delete", pod };
  return wait(`Waiting for ${names(trials)} to run with the new template before ${pod.name} is replaced.`);
}
