import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { Image, imageVariables, REPOSITORY } from "../../interop/tools/deployment.ts";
import { until } from "../../support/until.ts";
import { ControlPlane, type KubeObject, NAMESPACE } from "./control-plane.ts";
import { Kubelet } from "./kubelet.ts";
import { secretData } from "./pod-inputs.ts";
import { PodNetwork } from "./pod-network.ts";

export const DEADLINE_MS = 300_000;
export const CHART = join(REPOSITORY, "deploy/helm/menagerie");

/** The S3 client and server that isolate.sh has installed. */
export function s3Peers(): { modules: string; rclone: string } {
  return JSON.parse(process.env.S3_PEERS!);
}

/** A control plane with one node, and what a user does with it. Its logs stay in .cache/kubernetes/NAME. */
export class KubeCluster {
  readonly directory: string = mkdtempSync(join(tmpdir(), "menagerie-kubernetes-"));
  readonly api: ControlPlane;
  readonly kubelet: Kubelet;
  readonly #network = new PodNetwork();
  readonly #image = new Image(process.env.IMAGE_NODE);

  constructor(name: string) {
    const logs = join(REPOSITORY, ".cache/kubernetes", name);
    rmSync(logs, { recursive: true, force: true });
    mkdirSync(logs, { recursive: true });
    this.api = new ControlPlane(this.directory, logs);
    const variables = imageVariables();
    const image = {
      root: this.#image.root,
      // Node.js is in the root directory. The S3 package is where `npm install --global` would put it.
      env: {
        ...variables,
        PATH: variables.PATH!.replace("$PATH", "/:/usr/bin:/bin"),
        NODE_PATH: "/node_modules",
      },
      mounts: [{ source: s3Peers().modules, target: "/node_modules", isReadOnly: true }],
    };
    this.kubelet = new Kubelet({
      api: this.api,
      network: this.#network,
      image,
      volumes: this.directory,
      logs,
    });
  }

  async start(): Promise<void> {
    await this.#network.start();
    await this.api.start();
    await this.kubelet.start();
  }

  async stop(): Promise<void> {
    await this.kubelet.stop();
    await this.api.stop();
    await this.#network.stop();
    await this.#image.remove();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Runs `helm install --wait`. The pods need less time to count as available than by default. */
  install(release: string, ...args: string[]): Promise<string> {
    return this.api.run("helm", "install", release, CHART, "--wait", "--set=minReadySeconds=1", ...args);
  }

  upgrade(release: string, ...args: string[]): Promise<string> {
    return this.api.run("helm", "upgrade", release, CHART, "--reuse-values", "--wait", ...args);
  }

  async secret(name: string): Promise<Record<string, string>> {
    return secretData(await this.api.call("GET", `secrets/${name}`));
  }

  exec(pod: string, ...command: string[]): Promise<string> {
    return this.kubelet.pod(pod).runner.container!.exec(command);
  }

  logOf(pod: string): string {
    return readFileSync(this.kubelet.pod(pod).log, "utf8");
  }

  /** The address of each of the first pods. A replacement has another. */
  addresses(release: string, count = 3): string[] {
    return Array.from(
      { length: count },
      (_, ordinal) => this.kubelet.pod(`${release}-${ordinal}`).sandbox.address,
    );
  }

  /** Deletes a pod and keeps its replacement pending, as after the loss of its node. */
  async takeDown(pod: string): Promise<void> {
    this.kubelet.unschedulable.add(pod);
    await this.deletePods(pod);
  }

  /** Waits by uid, because kubectl's own wait can hang if a replacement with the same name appears at once. */
  async deletePods(...names: string[]): Promise<void> {
    const uids = (...pods: string[]): Promise<string> =>
      this.api.run("kubectl", "get", "pod", ...pods, "--no-headers", "--output=custom-columns=:metadata.uid");
    const deleted = (await uids(...names)).trim().split(/\s+/);
    await this.api.run("kubectl", "delete", "pod", ...names, "--wait=false");
    await eventually(`the pods ${names.join(", ")} are deleted`, async () => {
      const current = await uids();
      return !deleted.some((uid) => current.includes(uid));
    });
  }

  /** Runs `action`, and waits until a controller logs this text afterwards. */
  async awaitController(text: string, action: () => Promise<unknown>): Promise<void> {
    const logs = () =>
      [...this.kubelet.pods.values()]
        .filter(({ name }) => name.includes("-controller-"))
        .map(({ log }) => readFileSync(log, "utf8"));
    const before = logs();
    await action();
    await eventually(`a controller logs "${text}"`, async () =>
      logs().some((log, index) => log.includes(text, before[index]?.length)),
    );
  }

  /** Waits with the commands of the guide. */
  async awaitRollout(release: string): Promise<void> {
    const guide = readFileSync(join(REPOSITORY, "docs/guides/kubernetes.md"), "utf8");
    const commands = /^kubectl wait .*?^kubectl rollout status \S+/ms.exec(guide)![0];
    for (const line of commands.replaceAll("/zk", `/${release}`).split("\n")) {
      const kubectl = (text: string): Promise<string> =>
        this.api.run("kubectl", ...text.replace(/['"]/g, "").split(" ").slice(1));
      const [substitution, inner] = /\$\((.*)\)/.exec(line) ?? [];
      await kubectl(
        `${inner === undefined ? line : line.replace(substitution!, await kubectl(inner))} --timeout=${DEADLINE_MS}ms`,
      );
    }
  }

  /** Runs `action`, and resolves with the lowest number of servers that were ready and not terminating meanwhile. */
  async fewestServers(release: string, action: () => Promise<unknown>): Promise<number> {
    const isServer = new RegExp(`^${release}-\\d$`);
    const count = () =>
      [...this.kubelet.pods.values()].filter(
        ({ name, runner }) => isServer.test(name) && runner.isReady && !runner.isDeleted,
      ).length;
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
      !metadata.deletionTimestamp && this.kubelet.pods.get(metadata.uid)?.runner.isReady;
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
    expect(await this.members(release)).toMatchObject(expected);
  }
}

/** Like `until`, with a slower poll for conditions that load the API server or start a process. */
export function eventually<T>(what: string, probe: () => Promise<T | false | undefined>): Promise<T> {
  return until(what, () => delay(500).then(probe), DEADLINE_MS);
}

/** The name of a release's client Service, or of one of its pods. */
export function hostOf(release: string, ordinal?: number): string {
  const service = ordinal === undefined ? release : `${release}-${ordinal}.${release}-members`;
  return `${service}.${NAMESPACE}.svc.cluster.local`;
}
