// Brings the pods and the members into line with the StatefulSet. It stores nothing, so it may stop at any time.
import { execFile } from "node:child_process";
import { storeInstallValues } from "./install-values.mjs";
import { callApi } from "./kube-api.mjs";
import { DOWN_MS, isServing, nextStep } from "./rollout-plan.mjs";
import { srvr } from "./srvr.mjs";

const COMMAND_TIMEOUT_MS = 60_000;
/** A rejected configuration can become valid when the kubelet updates a Secret. */
const RECHECK_MS = 15_000;
const IDLE_STEPS_PER_CHECK = 3;

/**
 * Runs commands with the functions of common.sh.
 *
 * @param {string} script
 * @returns {Promise<{ isOk: boolean, stdout: string, output: string }>}
 */
function run(script, input = "") {
  return new Promise((resolve) => {
    const args = ["-c", `. /chart/common.sh; ${script}`];
    const child = execFile("bash", args, { timeout: COMMAND_TIMEOUT_MS }, (error, stdout, stderr) =>
      resolve({ isOk: error === null, stdout, output: `${stdout}${stderr}`.trim() }),
    );
    child.stdin.on("error", () => {}).end(input);
  });
}

const ordinalOf = (/** @type {any} */ pod) => Number(/\d+$/.exec(pod.metadata.name));
const revisionOf = (/** @type {any} */ pod) => pod.metadata.labels["controller-revision-hash"];
const createdMs = (/** @type {any} */ pod) => Date.parse(pod.metadata.creationTimestamp);

/**
 * A new pod always gets the newest template, so the rollout began after the last outdated pod was created. Unlike the
 * time at which a controller first saw the revision, this survives its restart.
 *
 * @param {string} revision
 * @param {any[]} pods
 */
function rolloutOf(revision, pods) {
  const outdated = pods.filter((pod) => revisionOf(pod) !== revision);
  return { revision, earliestStartMs: Math.max(0, ...outdated.map(createdMs)) };
}

export class Reconciler {
  #settings;
  /** The generation of the StatefulSet whose rollout has ended. */
  #doneGeneration = 0;
  #idleSteps = 0;
  /** The generation and the number of surplus pods with which the members were last trimmed. */
  #trimmed = { generation: 0, surplus: 0 };
  /** @type {Map<string, { time: string, seenMs: number }>} */
  #transitions = new Map();
  #verdict = { subject: "", rejection: "", untilMs: 0 };

  /** @param {import("./controller.mjs").Settings} settings */
  constructor(settings) {
    this.#settings = settings;
  }

  /**
   * Takes at most one step.
   *
   * @returns {Promise<string | undefined>} what is still going on, or undefined if the rollout has ended
   */
  async step() {
    const { name, checksum, selector } = this.#settings;
    const set = await callApi("GET", `statefulsets/${name}`);
    const { generation, annotations = {} } = set.metadata;
    const isCurrent = annotations["checksum/release"] === checksum;
    if (isCurrent && generation === this.#doneGeneration) {
      // No pod could start if a tool replaced the objects that hold these values.
      if (++this.#idleSteps % IDLE_STEPS_PER_CHECK === 0) await storeInstallValues(this.#settings, true);
      return undefined;
    }
    if (set.status.observedGeneration !== generation) return "Waiting for the StatefulSet controller.";

    const { items } = await callApi("GET", `pods?labelSelector=${encodeURIComponent(selector)}`);
    const objects = items.filter(({ metadata }) => metadata.ownerReferences?.[0]?.uid === set.metadata.uid);
    const rollout = rolloutOf(set.status.updateRevision, objects);
    const pods = await Promise.all(
      Array.from({ length: set.spec.replicas }, (_, ordinal) =>
        this.#examine(
          `${name}-${ordinal}`,
          objects.find((pod) => ordinalOf(pod) === ordinal),
          rollout,
        ),
      ),
    );
    // Surplus pods are already terminating, so this cannot wait for the controller of the next release.
    const surplus = objects.filter((pod) => ordinalOf(pod) >= pods.length).length;
    const isTrimmed = pods.length === 0 || (pods.some(isServing) && (await this.#trim(set, surplus)));
    if (!isCurrent) return "The StatefulSet belongs to another revision of the release.";

    const hasRun = objects.some(({ status }) => status.phase === "Running");
    await storeInstallValues(this.#settings, hasRun);
    const isOutdated = pods.some((pod) => pod.uid !== undefined && !pod.isUpdated);
    const rejection = isOutdated ? await this.#rejection(generation) : "";
    if (rejection !== "") return `No pod is replaced, because the configuration is invalid: ${rejection}`;

    const minReadyMs = (set.spec.minReadySeconds ?? 0) * 1000;
    const step = nextStep(pods, { minReadyMs, hasSurplus: surplus > 0 || !isTrimmed });
    if (step.kind === "wait") return step.reason;
    if (step.kind !== "done") return await this.#replace(step, generation);
    this.#doneGeneration = generation;
    return undefined;
  }

  /** Whether a terminating pod may stop. One that is scaled away keeps voting until its server has been removed. */
  async mayStop(/** @type {number} */ ordinal) {
    const { metadata, spec } = await callApi("GET", `statefulsets/${this.#settings.name}`);
    const isSurplus = ordinal >= spec.replicas && spec.replicas > 0 && !metadata.deletionTimestamp;
    return !isSurplus || this.#trimmed.generation === metadata.generation;
  }

  /** @returns {Promise<import("./rollout-plan.mjs").Pod & { uid?: string }>} */
  async #examine(/** @type {string} */ name, /** @type {any} */ pod, { revision, earliestStartMs }) {
    const absent = { isUpdated: false, isRecent: false, isReady: false, stableMs: 0 };
    if (pod === undefined) return { name, placement: "terminating", state: "unreachable", ...absent };
    const { metadata, spec, status } = pod;
    const { memberDomain, clientPort } = this.#settings;
    const answer =
      status.podIP && (await srvr(`${name}.${memberDomain}`, clientPort, status.podIP).catch(() => ""));
    const ready = status.conditions?.find(({ type }) => type === "Ready");
    const ageMs = (/** @type {string} */ time) => Date.now() - Date.parse(time);
    const leaving =
      metadata.deletionTimestamp && (ageMs(metadata.deletionTimestamp) > DOWN_MS ? "stuck" : "terminating");
    return {
      name,
      uid: metadata.uid,
      placement: leaving || (spec.nodeName ? "scheduled" : "unscheduled"),
      state: answer ? (/^Mode: (leader|follower)$/m.exec(answer)?.[1] ?? "not serving") : "unreachable",
      isUpdated: revisionOf(pod) === revision,
      // The API rounds times down to seconds.
      isRecent: createdMs(pod) >= earliestStartMs,
      isReady: ready?.status === "True",
      stableMs: this.#stableMs(name, ready?.lastTransitionTime ?? metadata.creationTimestamp),
    };
  }

  /** A node whose clock was ahead has dated a transition in the future, so that one counts from when it was first seen. */
  #stableMs(/** @type {string} */ name, /** @type {string} */ time) {
    const known = this.#transitions.get(name);
    const seenMs = known?.time === time ? known.seenMs : performance.now();
    this.#transitions.set(name, { time, seenMs });
    const ageMs = Date.now() - Date.parse(time);
    return ageMs < 0 ? performance.now() - seenMs : ageMs;
  }

  /** Removes the members whose pods are scaled away. It does so again as their pods go, because one may rejoin. */
  async #trim(/** @type {any} */ { metadata: { generation }, spec }, /** @type {number} */ surplus) {
    if (this.#trimmed.generation === generation && this.#trimmed.surplus === surplus) return true;
    const { isOk, output } = await this.#removeSurplusMembers(spec.replicas, generation);
    if (output !== "") console.log(`Removing the members above ${spec.replicas}: ${output}`);
    // The servers learn a new admin-password only from the rollout, so a failed login must not hold it up.
    if (!isOk && (surplus > 0 || !/auth|login/i.test(output))) return false;
    this.#trimmed = { generation, surplus };
    return true;
  }

  /** A member is recognized by its address, because a high id may belong to a server outside the release. */
  async #removeSurplusMembers(/** @type {number} */ replicas, /** @type {number} */ generation) {
    const { name, memberDomain } = this.#settings;
    const list = await run("write_client_login; exec menagerie member list --json");
    if (!list.isOk) return list;
    const surplus = JSON.parse(list.stdout).members.filter(({ address }) => {
      const ordinal = Number.parseInt(address.slice(`${name}-`.length), 10);
      return ordinal >= replicas && address.startsWith(`${name}-${ordinal}.${memberDomain}:`);
    });
    if (surplus.length === 0) return { isOk: true, output: "" };
    // The list may take seconds, and then include servers that a later scale-up has added.
    const { metadata } = await callApi("GET", `statefulsets/${name}`);
    if (metadata.generation !== generation) return { isOk: false, output: "The StatefulSet has changed." };
    const ids = surplus.map(({ id }) => id).join(" ");
    // Without --force, the members would stay although their pods stop, which is worse for the quorum.
    return await run(`write_client_login; exec menagerie member remove ${ids} --force`);
  }

  /** Why a server would not start with the new configuration, or "" if it would. */
  async #rejection(/** @type {number} */ generation) {
    // The mounted copy may be a minute behind.
    const config = (await callApi("GET", `configmaps/${this.#settings.name}-config`)).data["zoo.cfg"];
    const subject = `${generation} ${config}`;
    if (this.#verdict.subject !== subject || performance.now() > this.#verdict.untilMs) {
      const script = "cat >/conf/settings.cfg; write_server_files; exec menagerie check /conf/zoo.cfg";
      const { isOk, output } = await run(script, config);
      // `check` also fails for differences from Apache ZooKeeper, with which a server does start.
      const starts = isOk || output.includes("would not work as on Apache ZooKeeper");
      if (starts) console.log(output);
      const untilMs = starts ? Number.POSITIVE_INFINITY : performance.now() + RECHECK_MS;
      this.#verdict = {
        subject,
        rejection: starts ? "" : output || "menagerie check did not finish",
        untilMs,
      };
    }
    return this.#verdict.rejection;
  }

  /** An eviction is checked against the disruption budget, so it cannot coincide with that of a node drain. */
  async #replace({ kind, pod: { name, uid } }, /** @type {number} */ generation) {
    const { metadata } = await callApi("GET", `statefulsets/${this.#settings.name}`);
    if (metadata.generation !== generation) return "The StatefulSet has changed.";
    const deleteOptions = { preconditions: { uid } };
    const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name }, deleteOptions };
    if (kind === "evict") await callApi("POST", `pods/${name}/eviction`, eviction);
    else await callApi("DELETE", `pods/${name}`, deleteOptions);
    return `Replacing ${name}${kind === "evict" ? "" : ", which is not part of a quorum"}.`;
  }
}
