// Generates an application with one mistaken deletion. The generator knows who deleted what and why, and shares no rule
// with the product.
import { type Client, parseAcl } from "../../../../src/client/index.ts";
import { isCode } from "../../../../src/protocol/is-code.ts";
import { parentOf } from "../../../../src/protocol/path.ts";
import { nodeClock } from "../../../../src/server/node-ports.ts";
import { startTestServer, type TestServer } from "../../../../src/testing/index.ts";

export const ROOT = "/app";
export const QUEUE = "/app/queue";
const CONTAINERS = [QUEUE, "/app/locks", "/app/config/db"];
/** The interval at which the server removes empty containers. A story is over long before a round comes by itself. */
const REAP_MS = 60_000;
/** The lasting sessions outlive those intervals. */
const SESSION_MS = 3_600_000;

/** The persistent znodes, by path. Every value is unique and includes the ACL, so a path and a value identify a znode. */
export type Tree = ReadonlyMap<string, string>;

/** A znode that the mistake has deleted. */
export interface Loss {
  /** A znode that was written during the deletion may return in either state. */
  readonly values: readonly (string | undefined)[];
  /** Whether it may stay missing, as one that was created during the deletion does. */
  readonly isOptional: boolean;
}

export type Losses = ReadonlyMap<string, Loss>;

interface Znode {
  readonly path: string;
  readonly value: string;
  readonly isEphemeral: boolean;
}

type Work = (zk: Client) => Promise<unknown>;

function randomOf(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1);
  const next = (): number => {
    state = (state + 0x7f4a7c15) | 0;
    let x = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
    x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
    return ((x ^ (x >>> 16)) >>> 0) / 2 ** 32;
  };
  return {
    chance: (probability: number): boolean => next() < probability,
    pick: <const T>(...all: T[]): T => all[Math.floor(next() * all.length)]!,
  };
}

function storyOf({ pick, chance }: ReturnType<typeof randomOf>) {
  const jobs = pick("none", "sequential", "sequential", "named");
  const ofQueue = jobs === "none" ? [] : (["queue", "backlog"] as const);
  const target = pick("leaf", "subtree", "root", "root", ...ofQueue);
  const how =
    target === "leaf"
      ? "delete"
      : pick("deleteall", "deleteall", "deleteall", "stepwise", "loop", "interrupted", "two attempts");
  const path = {
    leaf: "/app/config/db/url",
    subtree: "/app/config",
    root: ROOT,
    queue: QUEUE,
    backlog: QUEUE,
  }[target];
  return {
    jobs,
    target,
    how,
    path,
    asked: path === ROOT || chance(0.6) ? path : pick(ROOT, parentOf(path)!),
    worker: pick("lasting", "lasting", "short-lived", "short-lived", "stopped"),
    goesOn: chance(0.6),
    paceS: pick(0.2, 5, 60, 1200),
    backlog: pick(0, 2, 6, 12),
    ticksBefore: pick(0, 1, 3, 25),
    ticksDuring: chance(0.4),
    ticksAfter: pick(0, 0, 1, 3, 12),
    locks: pick("none", "none", "ephemeral", "ephemeral", "persistent"),
    hasRegistry: chance(0.5),
    hasStatus: chance(0.3),
    earlier: pick("none", "none", "none", "none", "leaf", "subtree", "purge", "redeployment", "repaired"),
    earlierS: pick(8, 300, 7200, 200_000),
    isPartial: chance(0.2),
    isRepeated: chance(0.3),
    ticksBetween: pick(0, 1, 3, 12),
    isOneShell: chance(0.25),
    hasContainers: chance(0.3),
    acls: pick("open", "open", "restricted", "restricted later"),
  };
}

/** One seed's application, its operators and its server. It replaces the wall clock, so that pauses take no time. */
export class Scenario implements AsyncDisposable {
  readonly story: ReturnType<typeof storyOf>;
  /** What the deliberate deletion has removed, if that was less than 15 seconds before the mistake. */
  justBefore: readonly string[] = [];
  server!: TestServer;
  readonly #random: ReturnType<typeof randomOf>;
  readonly #realNow = nodeClock.now;
  #clients!: Record<"observer" | "producer" | "worker" | "service" | "shell", Client>;
  #nowMs = Date.UTC(2030, 0, 1);
  #serial = 0;

  constructor(seed: number) {
    this.#random = randomOf(seed);
    this.story = storyOf(this.#random);
  }

  /** Plays the story up to the undo. */
  async play(): Promise<Losses> {
    const { story } = this;
    nodeClock.now = () => ({ ...this.#realNow(), wallMs: this.#nowMs });
    this.server = await startTestServer({
      settings: {
        maxClientCnxns: "0",
        maxSessionTimeout: `${SESSION_MS}`,
        "znode.container.checkIntervalMs": `${REAP_MS}`,
      },
    });
    const connect = () => this.server.connect({ sessionTimeoutMs: SESSION_MS });
    this.#clients = {
      observer: await connect(),
      producer: await connect(),
      worker: await connect(),
      service: await connect(),
      shell: await connect(),
    };
    await this.#deploy();
    await this.#fill();
    this.#pause(3600);
    await this.#reap();
    const deliberate = await this.#deliberateDeletion();
    const deliberateMs = this.#nowMs;
    this.#pause(story.earlierS);
    for (let n = 0; n < story.ticksBefore; n++) await this.#tick(true);
    if (story.acls === "restricted later")
      await this.#clients.service.setAcl("/app/config/flags", parseAcl("ip:127.0.0.1:cdra"));
    this.#pause(story.paceS / 2);
    if (this.#nowMs - deliberateMs <= 15_000) this.justBefore = deliberate;
    const losses = await this.#mistake();
    await this.goOn(story.ticksAfter);
    return losses;
  }

  async goOn(ticks: number): Promise<void> {
    for (let n = 0; n < ticks; n++) await this.#tick(this.story.goesOn);
    await this.#reap();
    this.#pause(30);
  }

  /** Containers come and go with their children, so the oracle judges only those. */
  async tree(): Promise<Tree> {
    const znodes = await this.#read(ROOT);
    return new Map(znodes.flatMap((znode) => (this.#counts(znode) ? [[znode.path, znode.value]] : [])));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    nodeClock.now = this.#realNow;
    await this.server?.close();
  }

  #counts({ path, isEphemeral }: Znode): boolean {
    return !isEphemeral && !this.#isContainer(path);
  }

  #isContainer(path: string): boolean {
    return this.story.hasContainers && CONTAINERS.includes(path);
  }

  #pause(seconds: number): void {
    this.#nowMs += Math.round(seconds * 1000);
  }

  async #reap(): Promise<void> {
    if (this.story.hasContainers) await this.server.advanceClock(REAP_MS);
  }

  async #inSession(work: Work): Promise<void> {
    await using zk = await this.server.connect();
    await work(zk);
  }

  async #asOperator(work: Work): Promise<void> {
    await (this.story.isOneShell ? work(this.#clients.shell) : this.#inSession(work));
  }

  #value(): string {
    return `v${++this.#serial}`;
  }

  #children(path: string): Promise<string[]> {
    return this.#clients.observer
      .children(path)
      .then(({ children }) => children.toSorted(), unless("NONODE", []));
  }

  async #ensure(zk: Client, path: string): Promise<void> {
    if (await zk.exists(path)) return;
    await this.#ensure(zk, parentOf(path)!);
    await zk.create(path, { mode: this.#isContainer(path) ? "container" : "persistent" });
  }

  async #put(zk: Client, path: string, options: Parameters<Client["create"]>[1]): Promise<void> {
    await this.#ensure(zk, parentOf(path)!);
    await zk.create(path, options);
  }

  /** All znodes at and below a path, children first. */
  async #read(path: string): Promise<Znode[]> {
    const { observer } = this.#clients;
    const found = await observer.getText(path).catch(unless("NONODE", undefined));
    if (found === undefined) return [];
    const [{ acl }, names] = await Promise.all([observer.getAcl(path), this.#children(path)]);
    const below = await Promise.all(names.map((name) => this.#read(`${path}/${name}`)));
    const value = `${found.value ?? ""} ${acl.map(({ id, perms }) => `${id.scheme}:${perms}`)}`;
    return [...below.flat(), { path, value, isEphemeral: !found.stat.ephemeralOwner.isZero() }];
  }

  async #produce(): Promise<void> {
    const { producer } = this.#clients;
    if (this.story.jobs === "named")
      return this.#put(producer, `${QUEUE}/order-${1000 + this.#serial}x`, { data: this.#value() });
    await this.#put(producer, `${QUEUE}/job-`, { data: this.#value(), mode: "persistent-sequential" }).catch(
      unless("NODEEXISTS", undefined),
    );
  }

  async #finish(): Promise<void> {
    const [name] = await this.#children(QUEUE);
    if (name === undefined || this.story.worker === "stopped") return;
    const work: Work = (zk) => zk.delete(`${QUEUE}/${name}`);
    await (this.story.worker === "lasting" ? work(this.#clients.worker) : this.#inSession(work));
  }

  async #tick(isProducing: boolean, paceS: number = this.story.paceS): Promise<void> {
    const { jobs, locks, hasRegistry, hasStatus } = this.story;
    const { service, observer } = this.#clients;
    const steps = jobs === "none" ? [] : [async () => isProducing && this.#produce(), () => this.#finish()];
    for (const step of this.#random.chance(0.5) ? steps : steps.toReversed()) {
      this.#pause(paceS / 2);
      await step();
    }
    if (!isProducing) return;
    if (locks !== "none" && this.#random.chance(0.4)) {
      await this.#put(service, "/app/locks/held", { mode: locks });
      await service.delete("/app/locks/held");
    }
    if (hasRegistry && !(await observer.exists("/app/registry/one")))
      await this.#put(service, "/app/registry/one", { mode: "ephemeral" });
    if (hasStatus) await service.set("/app/status", this.#value()).catch(unless("NONODE", undefined));
  }

  #deploy(): Promise<void> {
    const { acls, hasStatus, jobs } = this.story;
    const acl = parseAcl(acls === "restricted" ? "ip:127.0.0.1:cdrwa" : "world:anyone:cdrwa");
    return this.#inSession(async (zk) => {
      await this.#put(zk, "/app/config", { acl });
      for (const name of ["db/url", "db/pool", "flags", "limits", "old", "legacy/a", "legacy/b"])
        await this.#put(zk, `/app/config/${name}`, { data: this.#value(), acl });
      if (hasStatus) await this.#put(zk, "/app/status", { data: this.#value() });
      if (jobs !== "none") await this.#ensure(zk, QUEUE);
    });
  }

  async #fill(): Promise<void> {
    for (let n = 0; this.story.jobs !== "none" && n < this.story.backlog; n++) await this.#produce();
  }

  async #deliberateDeletion(): Promise<string[]> {
    const { earlier } = this.story;
    if (earlier === "none") return [];
    const legacy = "/app/config/legacy";
    const top = {
      leaf: "/app/config/old",
      purge: QUEUE,
      redeployment: ROOT,
      subtree: legacy,
      repaired: legacy,
    }[earlier];
    const paths = (await this.#read(top)).map(({ path }) => path);
    if (paths.length > 0) await this.#asOperator((zk) => zk.deleteAll(top));
    if (earlier === "redeployment") await this.#deploy();
    if (earlier === "purge" && paths.length > 0) await this.#inSession((zk) => this.#ensure(zk, QUEUE));
    if (earlier === "repaired")
      await this.#inSession(async (zk) => {
        for (const path of paths.toReversed()) await zk.create(path, { data: this.#value() });
      });
    if (earlier === "redeployment" || earlier === "purge") await this.#fill();
    return paths;
  }

  async #mistake(): Promise<Losses> {
    const { how, target, path: top, ticksDuring, goesOn } = this.story;
    const { pick, chance } = this.#random;
    const atStart = await this.tree();
    const losses = new Map<string, Loss>();
    const record = (znode: Znode): void => {
      const { path, value } = znode;
      if (this.#counts(znode) && !losses.has(path))
        losses.set(path, {
          values: [value, atStart.get(path) ?? value],
          isOptional: !atStart.has(path),
        });
    };
    const victims = async () =>
      (await this.#read(top)).filter(({ path }) => target !== "backlog" || path !== QUEUE);
    const atOnce = async (): Promise<void> => {
      const all = await victims();
      if (all.length === 0) return;
      const deletes = all.map(({ path }) => ({ type: "delete", path }) as const);
      await this.#asOperator((zk) => (target === "backlog" ? zk.multi(deletes) : zk.deleteAll(top)));
      for (const each of all) record(each);
    };
    if (how === "delete" || how === "deleteall") return atOnce().then(() => losses);
    const all = await victims();
    const stops = how === "interrupted" || how === "two attempts";
    const oneByOne = async (withSession: (work: Work) => Promise<unknown>): Promise<void> => {
      for (const { path } of stops ? all.slice(0, Math.ceil(all.length * pick(0.3, 0.6))) : all) {
        if (ticksDuring && chance(0.15)) await this.#tick(goesOn, 0.02);
        this.#pause(how === "loop" ? 1.5 : 0.01);
        // Like any recursive delete, it also removes the children that have appeared meanwhile.
        for (const each of await this.#read(path)) {
          await withSession((zk) => zk.delete(each.path));
          record(each);
        }
      }
    };
    await (how === "loop"
      ? oneByOne((work) => this.#inSession(work))
      : this.#asOperator((zk) => oneByOne((work) => work(zk))));
    if (how !== "two attempts") return losses;
    this.#pause(pick(5, 40, 300));
    if (ticksDuring) await this.#tick(goesOn, 1);
    await atOnce();
    return losses;
  }
}

function unless<T>(code: string, result: T): (error: unknown) => T {
  return (error) => {
    if (isCode(error, code)) return result;
    throw error;
  };
}
