import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Container, type ContainerPlan } from "./container.ts";
import { API_PORT, type ControlPlane, type KubeObject, NAMESPACE, NODE_ADDRESS } from "./control-plane.ts";
import { environmentOf, identityOf, type PodSources, PodVolumes } from "./pod-inputs.ts";
import type { PodNetwork, Sandbox } from "./pod-network.ts";
import { PodRunner } from "./pod-runner.ts";

const NODE = "node";
const POLL_MS = 500;
const API_VARIABLES = { KUBERNETES_SERVICE_HOST: NODE_ADDRESS, KUBERNETES_SERVICE_PORT: String(API_PORT) };

/** An image with this tag cannot be pulled. */
export const MISSING_TAG = "missing";

/** What the stand-in works with. Every image that can be pulled stands for `image`. */
export interface KubeletDeps {
  readonly api: ControlPlane;
  readonly network: PodNetwork;
  readonly image: Pick<ContainerPlan, "root" | "env" | "mounts">;
  readonly volumes: string;
  readonly logs: string;
}

/** A pod that the stand-in has started. */
export interface StartedPod {
  readonly name: string;
  readonly runner: PodRunner;
  readonly sandbox: Sandbox;
  readonly volumes: PodVolumes;
  readonly log: string;
}

/** A stand-in for the scheduler and the kubelet of one node. It polls the API, runs pods and reports their status. */
export class Kubelet {
  /** Every pod so far by its uid, oldest first. */
  readonly pods = new Map<string, StartedPod>();
  /** The names of the pods that no node has room for. */
  readonly unschedulable = new Set<string>();
  readonly #parts: KubeletDeps;
  #sources: PodSources = { secrets: [], configmaps: [], claims: [] };
  #loop: Promise<void> | undefined;
  #isStopped = false;

  constructor(parts: KubeletDeps) {
    this.#parts = parts;
  }

  async start(): Promise<void> {
    await this.#parts.api.call("POST", "/api/v1/nodes", { metadata: { name: NODE } });
    this.#loop = (async () => {
      for (; !this.#isStopped; await delay(POLL_MS)) await this.#sync().catch((error) => this.#report(error));
    })();
  }

  /** The newest pod with this name. */
  pod(name: string): StartedPod {
    const found = [...this.pods.values()].findLast((pod) => pod.name === name);
    if (found === undefined) throw new Error(`the pod ${name} has not started`);
    return found;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    for (const { runner, sandbox } of this.pods.values()) {
      runner.delete(0);
      await runner.ended;
      sandbox.close();
    }
  }

  async #sync(): Promise<void> {
    const { api, network } = this.#parts;
    const pods = await api.list("pods");
    const [secrets, configmaps, claims, slices] = await Promise.all([
      api.list("secrets?fieldSelector=type!=helm.sh/release.v1"),
      api.list("configmaps"),
      api.list("persistentvolumeclaims"),
      api.list(`/apis/discovery.k8s.io/v1/namespaces/${NAMESPACE}/endpointslices`),
    ]);
    this.#sources = { secrets, configmaps, claims };
    network.publish(slices);
    for (const [uid, { runner }] of this.pods)
      if (!pods.some((pod) => pod.metadata.uid === uid)) runner.delete(0);
    await Promise.all(pods.map((pod) => this.#syncPod(pod).catch((error) => this.#report(error))));
  }

  async #syncPod(pod: KubeObject): Promise<void> {
    const { api } = this.#parts;
    const { name, uid, deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
    if (!pod.spec.nodeName && this.unschedulable.has(name)) return;
    if (!pod.spec.nodeName)
      return api.call("POST", `pods/${name}/binding`, { metadata: { name, uid }, target: { name: NODE } });
    const started = this.pods.get(uid) ?? (deletionTimestamp ? undefined : await this.#startPod(pod));
    if (deletionTimestamp) started?.runner.delete(deletionGracePeriodSeconds);
    const hasEnded = started === undefined || ["Succeeded", "Failed"].includes(started.runner.phase);
    if (started !== undefined) await this.#reportStatus(pod, started);
    if (!hasEnded) return started.volumes.update(this.#sources);
    started?.sandbox.close();
    if (deletionTimestamp)
      await api.call("DELETE", `pods/${name}`, { gracePeriodSeconds: 0, preconditions: { uid } });
  }

  async #startPod(pod: KubeObject): Promise<StartedPod> {
    const { image, network, logs } = this.#parts;
    if (pod.spec.containers[0].image.endsWith(`:${MISSING_TAG}`))
      throw new Error("the image cannot be pulled");
    const volumes = new PodVolumes(pod, this.#parts.volumes, await this.#accountOf(pod));
    volumes.update(this.#sources);
    // A missing source of a variable keeps the pod pending.
    for (const container of [...(pod.spec.initContainers ?? []), ...pod.spec.containers])
      environmentOf(pod, container, this.#sources);
    const sandbox = await network.addSandbox();
    const log = join(logs, `${pod.metadata.name}.${sandbox.address}.log`);
    const start = (container: KubeObject): Container =>
      new Container({
        root: image.root,
        sandboxPid: sandbox.pid,
        mounts: [
          ...image.mounts,
          ...container.volumeMounts.map(({ name, mountPath, readOnly }: KubeObject) => ({
            source: volumes.pathOf(name),
            target: mountPath,
            isReadOnly: readOnly === true,
          })),
        ],
        isRootReadOnly: container.securityContext.readOnlyRootFilesystem,
        ...identityOf(pod),
        env: { ...image.env, ...API_VARIABLES, ...environmentOf(pod, container, this.#sources) },
        command: [...container.command, ...(container.args ?? [])],
        log,
      });
    const runner = new PodRunner(pod.spec, sandbox.address, start);
    const started = { name: pod.metadata.name, runner, sandbox, volumes, log };
    this.pods.set(pod.metadata.uid, started);
    return started;
  }

  /** A real token, so that the API server enforces the pod's Role. */
  async #accountOf({ spec }: KubeObject): Promise<Record<string, string>> {
    if (spec.automountServiceAccountToken === false) return {};
    const { api } = this.#parts;
    const { status } = await api.call("POST", `serviceaccounts/${spec.serviceAccountName}/token`, {
      spec: {},
    });
    return { token: status.token, "ca.crt": api.certificate, namespace: NAMESPACE };
  }

  async #reportStatus(pod: KubeObject, { runner, sandbox }: StartedPod): Promise<void> {
    const ready = runner.isReady ? "True" : "False";
    const reported = pod.status.conditions?.find(({ type }: KubeObject) => type === "Ready");
    if (pod.status.phase === runner.phase && reported?.status === ready) return;
    const conditions = [{ type: "Ready", status: ready, lastTransitionTime: new Date().toISOString() }];
    await this.#parts.api.call("PATCH", `pods/${pod.metadata.name}/status`, {
      metadata: { uid: pod.metadata.uid },
      status: { phase: runner.phase, conditions, podIP: sandbox.address, podIPs: [{ ip: sandbox.address }] },
    });
  }

  /** The next poll tries again. A lasting error fails a test at its deadline. */
  #report(error: Error): void {
    appendFileSync(join(this.#parts.logs, "kubelet.log"), `${error.message}\n`);
  }
}
