import { type ChildProcess, execFile, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { openSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { until } from "../../support/until.ts";

/** An object of the Kubernetes API. The API server has validated it. */
// biome-ignore lint/suspicious/noExplicitAny: the tests have no types of that API
export type KubeObject = any;

export const NAMESPACE = "zoo";
/** The address at which pods reach the API server and the test's process. */
export const NODE_ADDRESS = "10.1.0.1";
export const API_PORT = 6443;
const SERVER = `https://${NODE_ADDRESS}:${API_PORT}`;
const ETCD = "http://127.0.0.1:2379";
/** Those for nodes are left out, because the stand-in for the kubelet sends no heartbeats. */
const CONTROLLERS =
  "statefulset,deployment,replicaset,job,garbagecollector,endpointslice,serviceaccount,pvc-protection,disruption";

/** The real etcd, API server and controller manager, with Helm and kubectl. The ports are private to the namespace. */
export class ControlPlane {
  readonly #bin: string = JSON.parse(process.env.KUBERNETES_BIN!);
  readonly #directory: string;
  readonly #logs: string;
  readonly #token = randomUUID();
  readonly #agent = new Agent({ keepAlive: true });
  readonly #children: ChildProcess[] = [];

  constructor(directory: string, logs: string) {
    this.#directory = directory;
    this.#logs = logs;
  }

  async start(): Promise<void> {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const key = this.#write("accounts.key", String(privateKey.export({ type: "sec1", format: "pem" })));
    const tokens = this.#write("tokens.csv", `${this.#token},admin,admin,system:masters\n`);
    const config = this.#write("kubeconfig", JSON.stringify(this.#kubeconfig()));
    this.#spawn("etcd", {
      "data-dir": this.#path("etcd"),
      "unsafe-no-fsync": "true",
      "listen-client-urls": ETCD,
      "advertise-client-urls": ETCD,
    });
    this.#spawn("kube-apiserver", {
      "etcd-servers": ETCD,
      "cert-dir": this.#directory,
      "bind-address": NODE_ADDRESS,
      "advertise-address": NODE_ADDRESS,
      "endpoint-reconciler-type": "none",
      "service-cluster-ip-range": "10.2.0.0/24",
      "service-account-issuer": SERVER,
      "service-account-key-file": key,
      "service-account-signing-key-file": key,
      "token-auth-file": tokens,
      "authorization-mode": "RBAC",
    });
    const isReady = async () => (await this.call("GET", "/readyz")) === "ok";
    await until("the API server is ready", isReady, 300_000);
    this.#spawn("kube-controller-manager", {
      kubeconfig: config,
      controllers: CONTROLLERS,
      "leader-elect": "false",
      "secure-port": "0",
    });
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await this.call("POST", "/api/v1/namespaces", { metadata: { name: NAMESPACE, labels } });
    const hasAccount = async () => (await this.list("serviceaccounts")).length > 0;
    await until("the controllers run", hasAccount, 300_000);
  }

  get certificate(): string {
    return readFileSync(this.#path("apiserver.crt"), "utf8");
  }

  /** Calls the API. A path without a leading slash is a core resource of the namespace. */
  async call(method: string, path: string, body?: object): Promise<KubeObject> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const payload = body === undefined ? "" : JSON.stringify(body);
    const sent = request(SERVER + (path.startsWith("/") ? path : `/api/v1/namespaces/${NAMESPACE}/${path}`), {
      method,
      agent: this.#agent,
      ca: this.certificate,
      headers: {
        authorization: `Bearer ${this.#token}`,
        "content-type": type,
        "content-length": Buffer.byteLength(payload),
      },
    });
    const [response] = await once(sent.end(payload), "response");
    const answer = await text(response);
    if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${answer}`);
    return answer.startsWith("{") ? JSON.parse(answer) : answer;
  }

  async list(path: string): Promise<KubeObject[]> {
    return (await this.call("GET", path)).items;
  }

  /** Resolves with the output of a client, and rejects if it fails. The variable HELM can name another Helm. */
  async run(program: "helm" | "kubectl", ...args: string[]): Promise<string> {
    const env = { PATH: process.env.PATH, HOME: this.#directory, KUBECONFIG: this.#path("kubeconfig") };
    const file = (program === "helm" && process.env.HELM) || join(this.#bin, program);
    return (await promisify(execFile)(file, args, { env })).stdout;
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    await Promise.all(this.#children.map((child) => child.kill("SIGKILL") && once(child, "exit")));
  }

  #kubeconfig(): object {
    const cluster = { server: SERVER, "certificate-authority": this.#path("apiserver.crt") };
    return {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token: this.#token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test", namespace: NAMESPACE } }],
      "current-context": "test",
    };
  }

  #spawn(program: string, flags: Record<string, string>): void {
    const log = openSync(join(this.#logs, `${program}.log`), "w");
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.#children.push(spawn(join(this.#bin, program), args, { env: {}, stdio: ["ignore", log, log] }));
  }

  #path(name: string): string {
    return join(this.#directory, name);
  }

  #write(name: string, contents: string): string {
    writeFileSync(this.#path(name), contents, { mode: 0o600 });
    return this.#path(name);
  }
}
