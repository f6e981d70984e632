import type { Rng } from "../../src/base/ports.ts";
import type { Client } from "../../src/client/client.ts";
import { PLANNERS } from "./object-plans.ts";
import type { Model, ObjectOperation, OperationRecorder } from "./operation-recorder.ts";
import { type CallResult, send, type ZnodeCall } from "./znode-calls.ts";

/**
 * A read is current if it follows a write of the same session ("fenced") or a sync ("synced"). A "plain" read may be
 * stale, which a working checker must notice. Only fenced sessions write, so a server that cannot commit blocks no other.
 */
export type ReadMode = "fenced" | "synced" | "plain";

const ROOT = "/objects";

/** What one session does to the shared objects, one operation at a time. */
export class ObjectSession {
  /** Whether the session has expired. It then sends nothing, even if its client has opened a new one. */
  hasEnded = false;
  readonly #client: Client;
  readonly #recorder: OperationRecorder;
  readonly #rng: Rng;
  readonly #reads: ReadMode;
  readonly #number: number;
  readonly #existing = new Set<string>();
  readonly #locks = new Set<string>();
  /** When the last successful write began. The session cannot have ended before that. */
  #aliveAt: number;

  constructor(client: Client, recorder: OperationRecorder, rng: Rng, reads: ReadMode) {
    this.#client = client;
    this.#recorder = recorder;
    this.#rng = rng;
    this.#reads = reads;
    this.#number = recorder.now();
    this.#aliveAt = this.#number;
    client.on("state", (state) => {
      if (state === "expired") this.hasEnded = true;
    });
  }

  /** Performs and records one random operation. */
  async operate(model: Model): Promise<void> {
    const path = `${ROOT}/${model}-${this.#recorder.generation}`;
    if (!(await this.#ensure(ROOT)) || !(await this.#ensure(path))) return;
    const call = this.#recorder.now();
    const plan = await PLANNERS[model]({
      path,
      rng: this.#rng,
      value: `v${call}`,
      owner: String(this.#number),
      send: (request) => this.#send(request),
      readLatest: (type, target) => this.#readLatest({ type, path: target }),
    });
    if (plan === undefined || (this.#reads !== "fenced" && "write" in plan)) return;
    const operation = this.#record({ model, object: path, name: plan.name, args: plan.args, call });
    if (plan.name === "acquire") this.#locks.add(path);
    const result = "write" in plan ? (await this.#write(plan.write)).code : plan.result;
    if (result === "not-applied") this.#recorder.operations.delete(operation);
    else if (result !== "unknown") Object.assign(operation, { result, return: this.#recorder.now() });
  }

  /** Records that the session has ended or will end, which frees its locks at a time that it does not learn. */
  end(): void {
    const args = [String(this.#number)];
    for (const object of this.#locks)
      this.#record({ model: "lock", object, name: "expire", args, call: this.#aliveAt });
  }

  #record(fields: Omit<ObjectOperation, "client">): ObjectOperation {
    const operation = { ...fields, client: this.#number };
    this.#recorder.operations.add(operation);
    return operation;
  }

  async #send(call: ZnodeCall): Promise<CallResult> {
    return this.hasEnded ? { code: "not-applied" } : send(this.#client, call);
  }

  async #ensure(path: string): Promise<boolean> {
    if (this.#existing.has(path)) return true;
    const { code } = await this.#send({ type: this.#reads === "synced" ? "get" : "create", path });
    if (code === "OK" || code === "NODEEXISTS") this.#existing.add(path);
    return this.#existing.has(path);
  }

  async #write(call: ZnodeCall): Promise<CallResult> {
    const startedAt = this.#recorder.now();
    const answer = await this.#send(call);
    if (answer.code === "OK") this.#aliveAt = startedAt;
    return answer;
  }

  async #readLatest(call: ZnodeCall): Promise<CallResult> {
    if (this.#reads === "synced") return this.#send({ ...call, linearizable: true });
    const isReady = this.#reads === "plain" || (await this.#write({ type: "set", path: ROOT })).code === "OK";
    return isReady ? await this.#send(call) : { code: "not-applied" };
  }
}
