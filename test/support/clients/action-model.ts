// A random subtree on a real server, the model of it, and a client whose writes other clients disturb.

import * as fc from "fast-check";
import { createQuota } from "../../../src/actions/quota.ts";
import { addRule } from "../../../src/actions/rules.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import {
  type Client,
  ConnectionError,
  KeeperError,
  parseAcl,
  type WriteOp,
} from "../../../src/client/index.ts";
import { DELETE_UNCHANGED, MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { counterOf } from "../../../src/protocol/counter-marker.ts";
import { parentOf } from "../../../src/protocol/path.ts";

export const QUOTA_ZNODES = 100;
const OPEN = "world:anyone:cdrwa";
const MODES = ["persistent", "persistent-sequential", "container", "persistent-ttl", "ephemeral"] as const;
const RULES = ["write=nobody", "write=ip:127.0.0.1", "read=ip:127.0.0.1", "requests=100000"] as const;
const WRITES = ["create", "delete", "set", "draw", "heartbeat", "ephemeral"] as const;
const sometimes = <T>(arbitrary: fc.Arbitrary<T>) =>
  fc.oneof(fc.constant(undefined), fc.constant(undefined), arbitrary);
const index = fc.nat(11);

/** Numbers select a znode, or one of the action's writes. */
export const SCENARIOS = fc.record({
  znodes: fc.array(
    fc.record({
      parent: index,
      mode: fc.constantFrom(...MODES),
      acl: fc.constantFrom(OPEN, "ip:127.0.0.1:cdrwa"),
      hasCounter: fc.boolean(),
    }),
    { minLength: 2, maxLength: 9 },
  ),
  rule: sometimes(fc.record({ target: index, effect: fc.constantFrom(...RULES) })),
  quota: sometimes(index),
  writes: fc.array(
    fc.record({
      before: fc.nat(5),
      kind: fc.constantFrom(...WRITES),
      target: index,
      isSameSession: fc.boolean(),
    }),
    { maxLength: 3 },
  ),
  interruption: sometimes(fc.record({ before: index, kind: fc.constantFrom("signal", "lost reply") })),
  hasChroot: fc.boolean(),
  batchSize: fc.integer({ min: 1, max: 3 }),
  variant: fc.boolean(),
});
export type Scenario = typeof SCENARIOS extends fc.Arbitrary<infer T> ? T : never;

export interface ModelZnode {
  readonly data: string | null;
  readonly acl: string;
  readonly mode: string;
  readonly counter: number;
}
/** By path below the root, which is "". */
export type Model = Map<string, ModelZnode>;

export class ActionRun {
  /** The planted tree with the concurrent writes, but without those of the action. */
  readonly model: Model = new Map();
  /** The paths that concurrent writes have changed. */
  readonly touched = new Set<string>();
  readonly controller = new AbortController();
  readonly scenario: Scenario;
  readonly clients: Readonly<Record<"admin" | "actor" | "other", Client>>;
  readonly home: string;
  /** The root, as the server and as the action see it. */
  readonly top: string;
  readonly root: string;
  ruleId: string | undefined;
  #serial = 0;

  constructor(scenario: Scenario, clients: ActionRun["clients"], home: string) {
    [this.scenario, this.clients, this.home] = [scenario, clients, home];
    this.top = `${home}/p/t`;
    this.root = scenario.hasChroot ? "/p/t" : this.top;
  }

  async plant(): Promise<void> {
    const { admin } = this.clients;
    await admin.create(this.home);
    await admin.create(`${this.home}/p`, { mode: "container" });
    await this.#create(admin, "");
    for (const { parent, mode, acl, hasCounter } of this.scenario.znodes) {
      const above = this.pick(parent, ({ mode }) => mode !== "ephemeral");
      const path = await this.#create(admin, `${above}/n${this.#serial}-`, mode, acl);
      if (hasCounter && mode !== "ephemeral") await this.#draw(admin, path);
    }
  }

  /** Adds the rule and the quota. */
  async govern(): Promise<void> {
    const { rule, quota } = this.scenario;
    const { admin } = this.clients;
    const limits = { count: -1, bytes: -1, countHardLimit: QUOTA_ZNODES, byteHardLimit: -1 };
    if (quota !== undefined) await createQuota(admin, this.top + this.pick(quota), limits);
    if (rule !== undefined)
      this.ruleId = await addRule(admin, {
        rule: `subtree ${this.top}${this.pick(rule.target)} ${rule.effect}`,
      });
  }

  pick(at: number, isWanted: (znode: ModelZnode) => boolean = () => true): string {
    const paths = [...this.model].flatMap(([path, znode]) => (isWanted(znode) ? path : []));
    return paths[at % paths.length] ?? "";
  }

  /** Reads a subtree from the server. */
  async read(top = this.top): Promise<Model> {
    const tree: Model = new Map();
    for await (const line of sendHistoryQuery(this.clients.admin, {
      queryType: "state",
      path: top,
      depth: -1,
    })) {
      if (line.type !== "znode" || !("data" in line)) continue;
      const { path, data, acl, mode, stat } = line;
      tree.set(path.slice(top.length), {
        data,
        acl: acl.join(),
        mode,
        counter: counterOf({ cversion: stat.cversion!, numChildren: stat.numChildren! }),
      });
    }
    return tree;
  }

  /** Makes the concurrent writes that are due before a step. One that the server rejects has no effect. */
  async disturb(step: number): Promise<void> {
    for (const { kind, target, isSameSession } of this.scenario.writes.filter(
      ({ before }) => before === step,
    )) {
      const client = this.clients[isSameSession ? "actor" : "other"];
      await this.#write(client, kind, this.pick(target)).catch((error) =>
        error instanceof KeeperError ? undefined : Promise.reject(error),
      );
    }
  }

  async #write(client: Client, kind: (typeof WRITES)[number], path: string): Promise<unknown> {
    const znode = this.model.get(path);
    if (kind === "heartbeat" || znode === undefined) return client.set(this.home, "alive");
    if (kind === "draw") return this.#inUse.has(path) && this.#draw(client, path);
    if (kind === "set") {
      await client.set(this.top + path, "changed");
      this.model.set(path, { ...znode, data: "changed" });
    } else if (kind === "delete") {
      await client.delete(this.top + path);
      this.model.delete(path);
    } else
      return this.touched.add(
        await this.#create(client, `${path}/w${this.#serial}`, kind === "create" ? "persistent" : kind),
      );
    return this.touched.add(path);
  }

  /** The znodes whose counters an application draws ids from. */
  readonly #inUse = new Set<string>();

  async #draw(client: Client, path: string): Promise<void> {
    await client.delete(
      (await client.create(`${this.top}${path}/id-`, { mode: "ephemeral-sequential" })).path,
    );
    this.#inUse.add(path);
    this.#advance(path);
  }

  async #create(
    client: Client,
    name: string,
    mode: (typeof MODES)[number] = "persistent",
    acl = OPEN,
  ): Promise<string> {
    const data = `value ${this.#serial++}`;
    const options = {
      data,
      mode,
      acl: parseAcl(acl),
      ...(mode === "persistent-ttl" && { ttlMs: 3_600_000 }),
    };
    const { path } = await client.create(this.top + name, options);
    this.model.set(path.slice(this.top.length), {
      data,
      acl,
      mode: mode.replace(/-sequential|persistent-(?=ttl)/, ""),
      counter: 0,
    });
    if (name !== "") this.#advance(parentOf(path)!.slice(this.top.length));
    return path.slice(this.top.length);
  }

  #advance(path: string): void {
    const znode = this.model.get(path)!;
    this.model.set(path, { ...znode, counter: znode.counter + 1 });
  }

  /**
   * A client for the action, with tiny pages and multis. Its requests run one at a time, so that a seed fixes the
   * interleaving. The concurrent writes and the interruption come before its writes.
   */
  client(isDisturbed = true): Client {
    const { batchSize, hasChroot, interruption } = this.scenario;
    const client = this.clients.actor.namespace(hasChroot ? this.home : "/");
    const batches = client.batches.bind(client);
    const childrenPage = client.childrenPage.bind(client);
    client.batches = (operations) => batches(operations, { operationsMax: 3 + batchSize });
    client.childrenPage = (path, options) => childrenPage(path, { ...options, pageSize: batchSize });
    let step: number = 0;
    let queue: Promise<unknown> = Promise.resolve();
    for (const name of [
      "create",
      "set",
      "delete",
      "setAcl",
      "multi",
      "get",
      "getAcl",
      "exists",
      "childrenPage",
      DELETE_UNCHANGED,
      MULTI_IF_UNCHANGED,
    ] as const) {
      const call = client[name].bind(client) as (...args: unknown[]) => Promise<unknown>;
      const run = async (args: unknown[]): Promise<unknown> => {
        const isWrite =
          name === "multi" || name === MULTI_IF_UNCHANGED
            ? (args[0] as WriteOp[]).at(-1)!.type !== "check"
            : /create|set|delete/.test(String(name));
        if (!isWrite || !isDisturbed) return call(...args);
        await this.disturb(step);
        const fault = step++ === interruption?.before ? interruption.kind : undefined;
        const result = await call(...args);
        if (fault === "signal") this.controller.abort();
        if (fault === "lost reply")
          throw new ConnectionError("lost", "the connection broke", { outcome: "unknown" });
        return result;
      };
      Object.assign(client, {
        [name]: (...args: unknown[]) => (queue = queue.catch(() => {}).then(() => run(args))),
      });
    }
    return client;
  }
}
