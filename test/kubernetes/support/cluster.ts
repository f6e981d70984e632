import { lookup } from "node:dns/promises";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { REPOSITORY } from "../../support/repository/root.ts";
import { until } from "../../support/until.ts";
import { ControlPlane, type KubeObject, NAMESPACE, nodeFile } from "./control-plane.ts";
import { type Pod, watchPods } from "./pods.ts";

export const DEADLINE_MS = 300_000;
export const CHART = join(REPOSITORY, "deploy/helm/menagerie");
export const GUIDE = readFileSync(join(REPOSITORY, "docs/guides/kubernetes.md"), "utf8");
export const IMAGE = "localhost/menagerie";
export const TAG: string = JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8")).version;
/** The node's image, requests that let five servers fit on two processors, and a shorter pause between pods. */
export const NODE_VALUES = `--set=image.repository=${IMAGE},image.tag=${TAG},image.pullPolicy=Never,resources.requests.cpu=100m,minReadySeconds=1`;

/** A namespace on the node of isolate.sh, and what a user does in it. The logs stay in .cache/kubernetes/logs. */
export class KubeCluster {
  readonly directory: string = mkdtempSync(nodeFile("test-"));
  readonly api = new ControlPlane(this.directory);
  readonly pods = new Map<string, Pod>();
  #lostVolumes: string[] = [];

  async start(): Promise<void> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await this.api.call("POST", "/api/v1/namespaces", { metadata: { name: NAMESPACE, labels } });
    await eventually(
      "the namespace has its account",
      async () => (await this.api.list("serviceaccounts")).length > 0,
    );
    await watchPods(this.api, this.pods);
  }

  async stop(): Promise<void> {
    await this.api.call("DELETE", `/api/v1/namespaces/${NAMESPACE}`);
    await eventually("all pods have ended", async () => (await this.api.list("pods")).length === 0);
    this.api.close();
  }

  /** The newest pod of this name that has started. */
  pod(name: string): Pod {
    return [...this.pods.values()].findLast((pod) => pod.name === name && pod.address !== undefined)!;
  }

  /** The directory on the node that holds a pod's data volume. */
  async volumeOf(pod: string): Promise<string> {
    return nodeFile(`volumes/${(await this.#volumeName(pod)).slice(1)}`);
  }

  async #volumeName(pod: string): Promise<string> {
    return (await this.api.call("GET", `persistentvolumeclaims/data-${pod}`)).spec.volumeName;
  }

  /** Kills the containers of these pods at once, and waits until the kubelet has started them again. */
  async crash(...pods: Pod[]): Promise<void> {
    const before = pods.map(({ restarts }) => restarts);
    for (const { pid } of pods) process.kill(pid, "SIGKILL");
    await eventually("the containers restart", async () =>
      pods.every(({ restarts }, at) => restarts > before[at]!),
    );
  }

  install(release: string, ...args: string[]): Promise<string> {
    return this.api.run("helm", "install", release, CHART, "--wait", NODE_VALUES, ...args);
  }

  upgrade(release: string, ...args: string[]): Promise<string> {
    return this.api.run("helm", "upgrade", release, CHART, "--reuse-values", "--wait", ...args);
  }

  async secret(name: string): Promise<Record<string, string>> {
    const { data = {} } = await this.api.call("GET", `secrets/${name}`);
    return Object.fromEntries(Object.entries<string>(data).map(([key, value]) => [key, atob(value)]));
  }

  exec(pod: string, ...command: string[]): Promise<string> {
    return this.api.run("kubectl", "exec", pod, "--", ...command);
  }

  logOf(pod: string): string {
    return this.pod(pod).log;
  }

  /** The address of each of the first pods. A replacement has another. */
  addresses(release: string, count = 3): string[] {
    return Array.from({ length: count }, (_, ordinal) => this.pod(`${release}-${ordinal}`).address!);
  }

  /** Deletes a pod and keeps its replacement pending, as after the loss of its node. */
  async takeDown(pod: string): Promise<void> {
    const volume = await this.#volumeName(pod);
    this.#lostVolumes.push(volume);
    await this.#labelNode([volume], "true");
    await this.deletePods(pod);
  }

  /** Lets the pods of {@link takeDown} start. */
  bringBack(): Promise<void> {
    return this.#labelNode(this.#lostVolumes.splice(0), null);
  }

  async #labelNode(volumes: readonly string[], value: string | null): Promise<void> {
    const labels = Object.fromEntries(volumes.map((name) => [`lost-${name}`, value]));
    await this.api.call("PATCH", "/api/v1/nodes/node", { metadata: { labels } });
  }

  /** Waits by uid, because kubectl's own wait can hang if a replacement with the same name appears at once. */
  async deletePods(...names: string[]): Promise<void> {
    const deleted = await Promise.all(names.map((name) => this.api.call("DELETE", `pods/${name}`)));
    await eventually(`the pods ${names.join(", ")} are deleted`, async () =>
      deleted.every(({ metadata }) => this.pods.get(metadata.uid)?.isGone),
    );
  }

  /** Runs `action`, and waits until a controller logs this text afterwards. */
  async awaitController(text: string, action: () => Promise<unknown>): Promise<void> {
    const logs = () =>
      [...this.pods.values()].filter(({ name }) => name.includes("-controller-")).map(({ log }) => log);
    const before = logs();
    await action();
    await eventually(`a controller logs "${text}"`, async () =>
      logs().some((log, index) => log.includes(text, before[index]?.length)),
    );
  }

  /** Waits with the commands of the guide. */
  async awaitRollout(release: string): Promise<void> {
    const commands = /^kubectl wait .*?^kubectl rollout status \S+/ms.exec(GUIDE)![0];
    await this.api.run("bash", "-ec", commands.replaceAll("/zk", `/${release}`));
  }

  /** Runs `action`, and resolves with the lowest number of servers that were ready and not terminating meanwhile. */
  async fewestServers(release: string, action: () => Promise<unknown>): Promise<number> {
    const isServer = new RegExp(`^${release}-\\d$`);
    const count = () =>
      [...this.pods.values()].filter(({ name, isReady }) => isServer.test(name) && isReady).length;
    let fewest = count();
    const timer = setInterval(() => (fewest = Math.min(fewest, count())), 100);
    await action().finally(() => clearInterval(timer));
    return fewest;
  }

  async members(release: string): Promise<{ id: number; role: string; state: string }[]> {
    return JSON.parse(await this.exec(`${release}-0`, "menagerie", "member", "list", "--json")).members;
  }

  /** Waits until the release has exactly this many pods, and all are ready. */
  async awaitPods(release: string, count: number): Promise<void> {
    const isReady = ({ metadata }: KubeObject) =>
      !metadata.deletionTimestamp && this.pods.get(metadata.uid)?.isReady;
    const selector = `app.kubernetes.io/instance=${release},app.kubernetes.io/component=server`;
    await eventually(`${count} pods of ${release} are ready`, async () => {
      const pods = await this.api.list(`pods?labelSelector=${selector}`);
      return pods.length === count && pods.every(isReady);
    });
  }

  /** Waits for the pods, and checks that exactly their servers are members, and vote. */
  async expectVoters(release: string, count: number): Promise<void> {
    await this.awaitPods(release, count);
    const state = expect.stringMatching(/^(leader|follower)$/);
    const expected = Array.from({ length: count }, (_, index) => ({ id: index + 1, role: "voter", state }));
    // The cluster's DNS gives a new pod's old address for up to 30 s.
    await expect
      .poll(() => this.members(release), { timeout: DEADLINE_MS, interval: 3000 })
      .toMatchObject(expected);
    // That does not prove the first pod's name, which its own hosts file has. The tests connect to each pod by name.
    for (let ordinal = 0; ordinal < count; ordinal++)
      await eventually(`the DNS has the address of ${release}-${ordinal}`, async () => {
        const found = await lookup(hostOf(release, ordinal)).catch(() => undefined);
        return found?.address === this.pod(`${release}-${ordinal}`).address;
      });
  }
}

/** Like `until`, with a slower poll for conditions that load the API server or start a process. */
export function eventually<T>(what: string, probe: () => Promise<T | false | undefined>): Promise<T> {
  return until(what, probe, DEADLINE_MS, 500);
}

/** The name of a release's client Service, or of one of its pods. */
export function hostOf(release: string, ordinal?: number): string {
  const service = ordinal === undefined ? release : `${release}-${ordinal}.${release}-members`;
  return `${service}.${NAMESPACE}.svc.cluster.local`;
}
