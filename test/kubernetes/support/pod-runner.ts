import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { Container } from "./container.ts";
import type { KubeObject } from "./control-plane.ts";

const RESTART_DELAY_MS = 2000;

/** Runs the init containers and the one container of a pod, with its probes, hooks and restart policy. */
export class PodRunner {
  readonly ended: Promise<void>;
  phase: "Pending" | "Running" | "Succeeded" | "Failed" = "Pending";
  isReady = false;
  restarts = 0;
  container: Container | undefined;
  readonly #spec: KubeObject;
  readonly #address: string;
  readonly #start: (container: KubeObject) => Container;
  #isDeleted = false;

  constructor(spec: KubeObject, address: string, start: (container: KubeObject) => Container) {
    if (spec.containers.length !== 1) throw new Error("the stand-in runs only one container in a pod");
    this.#spec = spec;
    this.#address = address;
    this.#start = start;
    this.ended = this.#run();
  }

  get isDeleted(): boolean {
    return this.#isDeleted;
  }

  /** Begins the graceful end of the pod. */
  delete(graceSeconds: number): void {
    if (this.#isDeleted) return;
    this.#isDeleted = true;
    if (this.container !== undefined) void this.#stop(this.container, graceSeconds);
  }

  async #run(): Promise<void> {
    let isOk = true;
    for (const spec of [...(this.#spec.initContainers ?? []), ...this.#spec.containers])
      isOk &&= await this.#runContainer(spec, spec === this.#spec.containers[0]);
    this.phase = isOk ? "Succeeded" : "Failed";
  }

  async #runContainer(spec: KubeObject, isMain: boolean): Promise<boolean> {
    while (!this.#isDeleted) {
      this.container = this.#start(spec);
      if (isMain) {
        this.phase = "Running";
        void this.#monitor(this.container, spec);
      }
      const isOk = (await this.container.ended) === 0;
      this.isReady = false;
      const { restartPolicy } = this.#spec;
      if (this.#isDeleted || restartPolicy === "Never" || (isOk && !(isMain && restartPolicy === "Always")))
        return isOk;
      this.restarts++;
      await delay(RESTART_DELAY_MS);
    }
    return false;
  }

  async #monitor(container: Container, spec: KubeObject): Promise<void> {
    const restart = () => this.#stop(container, this.#spec.terminationGracePeriodSeconds);
    for await (const isStarted of this.#verdicts(container, spec, spec.startupProbe)) {
      if (!isStarted) return restart();
      break;
    }
    void (async () => {
      for await (const isAlive of this.#verdicts(container, spec, spec.livenessProbe))
        if (!isAlive) return restart();
    })();
    for await (const isReady of this.#verdicts(container, spec, spec.readinessProbe)) this.isReady = isReady;
  }

  /** Yields true for each success of a probe, and false for each failure at or above its threshold. */
  async *#verdicts(container: Container, spec: KubeObject, probe: KubeObject): AsyncGenerator<boolean> {
    if (probe === undefined) return yield true;
    for (let failures = 0; container.isRunning; await delay(probe.periodSeconds * 1000)) {
      const isOk = await this.#probe(container, spec, probe).then(
        () => true,
        () => false,
      );
      failures = isOk ? 0 : failures + 1;
      if (container.isRunning && (isOk || failures >= probe.failureThreshold)) yield isOk;
    }
  }

  async #probe(container: Container, spec: KubeObject, probe: KubeObject): Promise<unknown> {
    const timeoutMs = probe.timeoutSeconds * 1000;
    if (probe.exec) return container.exec(probe.exec.command, timeoutMs);
    const { containerPort } = spec.ports.find(({ name }: KubeObject) => name === probe.tcpSocket.port);
    const socket = connect(containerPort, this.#address);
    return once(socket, "connect", { signal: AbortSignal.timeout(timeoutMs) }).finally(() =>
      socket.destroy(),
    );
  }

  async #stop(container: Container, graceSeconds: number): Promise<void> {
    const deadline = setTimeout(() => container.kill(), graceSeconds * 1000);
    const hook = this.#spec.containers[0].lifecycle?.preStop;
    // As in Kubernetes, a failed hook does not prevent the stop.
    if (hook && container.isRunning) await container.exec(hook.exec.command).catch(() => undefined);
    container.terminate();
    await container.ended;
    clearTimeout(deadline);
  }
}
