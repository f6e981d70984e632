import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { parse } from "yaml";
import { REPOSITORY } from "../../support/repository/root.ts";

/** An object of the Kubernetes API. The API server has validated it. */
// biome-ignore lint/suspicious/noExplicitAny: the tests have no types of that API
export type KubeObject = any;

/** Each test file has its own. */
export const NAMESPACE = `zoo-${randomUUID().slice(0, 4)}`;
/** The address at which pods reach the API server and the test's process. */
export const NODE_ADDRESS = "10.1.0.1";

/** A file of the node. Outside isolate.sh this throws, so that the tests never reach a developer's own cluster. */
export function nodeFile(name: string): string {
  if (!process.env.NODE_STATE) throw new Error("Run this suite with npm run test:kubernetes.");
  return join(process.env.NODE_STATE, name);
}

/** The API server that start-node.sh has started, with Helm and kubectl. */
export class ControlPlane {
  readonly #config = parse(readFileSync(nodeFile("kubeconfig"), "utf8"));
  readonly #agent = new Agent({ keepAlive: true, ca: readFileSync(nodeFile("apiserver.crt")) });
  /** The environment in which kubectl and Helm reach this namespace. */
  readonly env: NodeJS.ProcessEnv;

  constructor(directory: string) {
    const file = join(directory, "kubeconfig");
    this.#config.contexts[0].context.namespace = NAMESPACE;
    writeFileSync(file, JSON.stringify(this.#config), { mode: 0o600 });
    this.env = { PATH: process.env.PATH, HOME: directory, KUBECONFIG: file };
  }

  /** Sends a request. A path without a leading slash is a core resource of the namespace. */
  async open(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const payload = body === undefined ? "" : JSON.stringify(body);
    const url = new URL(path, `${this.#config.clusters[0].cluster.server}/api/v1/namespaces/${NAMESPACE}/`);
    const headers = {
      authorization: `Bearer ${this.#config.users[0].user.token}`,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
      "content-length": Buffer.byteLength(payload),
    };
    const [response] = await once(
      request(url, { method, agent: this.#agent, headers }).end(payload),
      "response",
    );
    if (response.statusCode < 300) return response;
    throw new Error(`${method} ${path}: ${response.statusCode} ${await text(response)}`);
  }

  async call(method: string, path: string, body?: object): Promise<KubeObject> {
    return JSON.parse(await text(await this.open(method, path, body)));
  }

  async list(path: string): Promise<KubeObject[]> {
    return (await this.call("GET", path)).items;
  }

  /** Resolves with the output of a program, and rejects if it fails. The variable HELM can name another Helm. */
  async run(program: "helm" | "kubectl" | "bash", ...args: string[]): Promise<string> {
    const file = (program === "helm" && process.env.HELM) || program;
    const result = promisify(execFile)(file, args, { env: this.env, cwd: REPOSITORY });
    return (await result.catch(({ message, stdout }) => Promise.reject(new Error(message + stdout)))).stdout;
  }

  close(): void {
    this.#agent.destroy();
  }
}
