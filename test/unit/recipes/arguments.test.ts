import { describe, expect, it } from "vitest";
import { type Client, Int64 } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import {
  ALL,
  type AnyFunction,
  type Argument,
  methodsOf,
  one,
  provided,
  refuses,
} from "../../support/clients/wrong-arguments.ts";

const DATA = ["undefined", "null", "text", "path", "empty", "bytes"] as const;
const NUMBER = ["zero", "number"] as const;
const WAIT = { signal: [], deadlineMs: ["zero", "number", "negative"] } as const;
const HOLD = { onSuspended: [] } as const;
const ERRORS = { onError: ["function"] } as const;
const LOCK = { layout: [], data: DATA, ...HOLD } as const;
const ONE_ON = ["number"] as const;
const NAME = ["text"] as const;
const TEXT = ["text", "path", "empty"] as const;
const ANY_NUMBER = [...NUMBER, "negative"] as const;

const WAITS = [provided(WAIT)];
const PATH = one("path", "/r", "path");
const LISTENER = one("listener", () => {}, "function");

interface Subject {
  /** The constructor's arguments after the client. */
  readonly constructor: readonly Argument[];
  readonly methods: Readonly<Record<string, readonly Argument[]>>;
}

const CACHE = { start: WAITS, on: [LISTENER], settled: [], close: [] };
const NODE = { start: WAITS, close: [] };
const QUEUE = {
  take: [provided({ ...WAIT, onLoss: [] })],
  poll: [provided({ ...WAIT, onLoss: [] })],
  size: WAITS,
};
const ITEM = one("data", "x", ...DATA);
const PUT = { ...WAIT, onLoss: [] } as const;
const BIG = (name: string): Argument => one(name, 1n, "bigint");
const SERVICE = {
  address: ["null", ...TEXT],
  port: ["null", ...NUMBER],
  sslPort: ["null", ...NUMBER],
  payload: ALL,
  registrationTimeUTC: ANY_NUMBER,
  uriSpec: ["null"],
  enabled: ["true"],
} as const;
const INSTANCE = { ...SERVICE, name: NAME, id: NAME, serviceType: [] } as const;

const JOB = { startWithinMs: ONE_ON, graceMs: NUMBER, stopTimeoutMs: ONE_ON, ...HOLD, ...ERRORS } as const;
const WORK = one("work", () => {}, "function");

const CLASSES: Readonly<Record<string, Subject>> = {
  AtomicLong: {
    constructor: [PATH, provided({ initial: ["bigint"] })],
    methods: {
      get: WAITS,
      set: [BIG("value"), ...WAITS],
      add: [BIG("step"), ...WAITS],
      increment: WAITS,
      decrement: WAITS,
      compareAndSet: [BIG("expected"), BIG("value"), ...WAITS],
      update: [one("change", () => 1n, "function"), ...WAITS],
    },
  },
  Barrier: {
    constructor: [PATH, provided()],
    methods: { close: [provided({ ...WAIT, data: DATA })], open: WAITS, wait: WAITS },
  },
  ChildrenCache: {
    constructor: [PATH, provided()],
    methods: { ...CACHE, names: [], get: [one("name", "a", ...TEXT)], nodes: [], values: [] },
  },
  Counter: {
    constructor: [PATH, provided({ initial: [...NUMBER, "negative"], layout: [] })],
    methods: {
      get: WAITS,
      add: [one("step", 1, ...NUMBER, "negative"), ...WAITS],
      set: [one("value", 1, ...NUMBER, "negative"), ...WAITS],
    },
  },
  CronCoordinator: {
    constructor: [PATH, provided(JOB)],
    methods: {
      job: [one("name", "a", "text", "path")],
      task: [WORK],
      observe: [one("task", { on() {} })],
      shouldRun: [one("key", "a:2026-01-01T00:00:00.000Z")],
      onComplete: [one("key", "a", ...TEXT)],
      close: [],
    },
  },
  DoubleBarrier: {
    constructor: [PATH, provided({ members: ONE_ON, data: DATA, layout: [] }, { members: 2 })],
    methods: { enter: WAITS, leave: WAITS },
  },
  DubboRegistry: {
    constructor: [one("path", "/dubbo", "path", "undefined"), provided(ERRORS)],
    methods: {
      register: [
        one("service", "s", "text"),
        one("category", "providers"),
        one("url", "dubbo://a", "text", "path"),
        ...WAITS,
      ],
      follow: [
        one("service", "s", "text"),
        one("category", "providers"),
        one("listener", () => {}, "function", "undefined"),
        ...WAITS,
      ],
    },
  },
  GroupMember: {
    constructor: [
      PATH,
      one("id", "me", "text", "undefined"),
      provided({ payload: DATA, onForeign: [], ...ERRORS }),
    ],
    methods: {
      start: WAITS,
      members: [],
      setPayload: [one("payload", "x", ...DATA), ...WAITS],
      on: [LISTENER],
      close: [],
    },
  },
  LeaderLatch: {
    constructor: [PATH, provided({ id: ["text", "path", "empty"], ...HOLD, ...ERRORS })],
    methods: { start: [], on: [LISTENER], lead: WAITS, participants: [], close: [] },
  },
  LeaderSelector: {
    constructor: [PATH, provided({ id: ["text", "path", "empty"], layout: [], ...HOLD })],
    methods: {
      run: [one("lead", async () => {}, "function"), provided({ terms: ANY_NUMBER })],
      participants: [],
      close: [],
    },
  },
  Lease: {
    constructor: [
      PATH,
      provided(
        { holder: ["text", "path", "empty"], durationMs: [], wallClock: ["function"] },
        { holder: "h", durationMs: 1000 },
      ),
    ],
    methods: { obtain: WAITS },
  },
  MultiLease: {
    constructor: [
      PATH,
      provided(
        { holder: ["text", "path", "empty"], durationMs: [], wallClock: ["function"], count: ONE_ON },
        { holder: "h", durationMs: 1000, count: 2 },
      ),
    ],
    methods: { obtain: WAITS },
  },
  Lock: {
    constructor: [PATH, provided(LOCK)],
    methods: {
      acquire: [provided({ ...WAIT, owner: ALL })],
      tryAcquire: WAITS,
      run: [one("work", async () => {}, "function"), provided({ ...WAIT, owner: ALL })],
      contenders: WAITS,
    },
  },
  LockingQueue: {
    constructor: [PATH, provided()],
    methods: {
      put: [ITEM, provided({ ...PUT, priority: NUMBER })],
      take: WAITS,
      size: WAITS,
      drained: WAITS,
    },
  },
  MemberQueue: {
    constructor: [PATH, provided({ members: ONE_ON }, { members: 2 })],
    methods: { join: [provided({ ...WAIT, data: DATA })], reset: WAITS },
  },
  MultiLock: {
    constructor: [one("paths", ["/a"]), provided(LOCK)],
    methods: { acquire: WAITS, tryAcquire: WAITS },
  },
  NodeCache: { constructor: [PATH, provided()], methods: CACHE },
  PartitionWorker: {
    constructor: [
      PATH,
      provided(
        {
          partitions: ["array"],
          handler: ["function"],
          identifier: ["text", "path"],
          stopTimeoutMs: ONE_ON,
          ...HOLD,
          ...ERRORS,
        },
        { partitions: [], handler() {} },
      ),
    ],
    methods: { start: WAITS, close: [] },
  },
  Party: {
    constructor: [PATH, provided({ identifier: ["text", "path", "empty"], kind: [], ...ERRORS })],
    methods: { join: WAITS, leave: [], members: WAITS },
  },
  PersistentNode: {
    constructor: [PATH, provided({ mode: [], data: DATA, acl: [], onForeign: [], onClose: [], ...ERRORS })],
    methods: { ...NODE, created: WAITS, setData: [one("data", "x", ...DATA), ...WAITS] },
  },
  PersistentTtlNode: {
    constructor: [PATH, provided({ ttlMs: ONE_ON, data: DATA, ...ERRORS }, { ttlMs: 1000 })],
    methods: { start: WAITS, close: [one("removal", "now", "undefined")] },
  },
  PriorityQueue: {
    constructor: [PATH, provided({ layout: [] })],
    methods: { ...QUEUE, put: [ITEM, one("priority", 1, ...NUMBER), provided(PUT)] },
  },
  Queue: { constructor: [PATH, provided({ layout: [] })], methods: { ...QUEUE, put: [ITEM, provided(PUT)] } },
  ReadWriteLock: {
    constructor: [PATH, provided(LOCK)],
    methods: { acquireRead: WAITS, acquireWrite: WAITS, downgrade: [one("write", undefined)] },
  },
  ScheduledJob: {
    constructor: [PATH, provided(JOB)],
    methods: { run: [one("due", 1, ...ANY_NUMBER), WORK, ...WAITS], lastRun: WAITS, close: [] },
  },
  Semaphore: {
    constructor: [PATH, provided({ maxLeases: ONE_ON, ...LOCK }, { maxLeases: 1 })],
    methods: { acquire: WAITS, tryAcquire: WAITS, held: WAITS },
  },
  ServiceDiscovery: {
    constructor: [PATH, provided(ERRORS)],
    methods: {
      start: WAITS,
      register: [{ ...provided(INSTANCE, { name: "web", address: "10.0.0.1" }), takes: [] }, ...WAITS],
      names: [],
      instances: [one("name", "web", ...TEXT)],
      noteError: [one("instance", { name: "web", id: "1" })],
      pick: [one("name", "web", ...TEXT)],
      on: [LISTENER],
      settled: [],
      close: [],
    },
  },
  SetPartitioner: {
    constructor: [
      PATH,
      provided(
        { items: ["array"], identifier: NAME, settleMs: ANY_NUMBER, partition: ["function"], ...ERRORS },
        { items: [] },
      ),
    ],
    methods: { start: [], on: [LISTENER], acquired: WAITS, close: [] },
  },
  SharedValue: {
    constructor: [PATH, one("initial", "", ...DATA), one("codec", undefined, "undefined")],
    methods: {
      get: WAITS,
      trySet: [one("the value", "x", ...DATA), one("version", 1, ...NUMBER), ...WAITS],
      set: [one("the value", "x", ...DATA), ...WAITS],
      update: [one("change", () => "", "function"), ...WAITS],
      watch: [LISTENER, provided(ERRORS)],
      close: [],
    },
  },
  TreeCache: {
    constructor: [PATH, provided({ depth: ANY_NUMBER })],
    methods: {
      ...CACHE,
      get: [one("path", "/r", ...TEXT, "undefined")],
      children: [one("path", "/r", ...TEXT, "undefined")],
      nodes: [],
    },
  },
  TwoPhaseCommit: {
    constructor: [PATH, provided()],
    methods: {
      begin: [one("sites", ["a"], "array"), one("data", "x", ...DATA), ...WAITS],
      proposal: WAITS,
      vote: [one("site", "a", "text"), one("vote", "commit"), ...WAITS],
      decide: WAITS,
      outcome: WAITS,
      forget: WAITS,
    },
  },
  UniqueIds: { constructor: [PATH, provided({ blockSize: ONE_ON })], methods: { next: WAITS } },
  WorkerQueue: {
    constructor: [PATH, provided({ schema: [], codec: [], ...ERRORS })],
    methods: {
      put: [one("value", 1, ...ALL), provided({ ...PUT, priority: NUMBER, key: ["text", "path"] })],
      find: [one("job", "entry-100-0000000007"), ...WAITS],
      jobs: [provided({ ...WAIT, after: [] })],
      cancel: [one("id", "entry-100-0000000007"), ...WAITS],
      pause: [provided({ ...WAIT, identifier: ["text", "path"] })],
      resume: WAITS,
      work: [one("handler", () => {}, "function"), provided({ concurrency: ONE_ON })],
      size: WAITS,
      drained: WAITS,
      deadLetters: WAITS,
      retry: [one("id", "a", ...TEXT), ...WAITS],
      discard: [one("id", "a", ...TEXT), ...WAITS],
    },
  },
  WorkerIds: { constructor: [PATH, provided({ count: ONE_ON, ...HOLD })], methods: { claim: WAITS } },
};

/** Classes that only the recipes create. Their methods take no arguments, or are covered by another test. */
const RESULTS = [
  "Hold",
  "JobError",
  "LiveConfig",
  "LostError",
  "MissedRunError",
  "MultiHold",
  "PartitionError",
  "QueueWorker",
  "Registration",
  "TakenItem",
  "UnrecoverableError",
  "textCodec",
];

const FUNCTIONS: Readonly<Record<string, readonly Argument[]>> = {
  formatInstance: [{ ...provided(INSTANCE, { name: "web", address: "10.0.0.1", id: "1" }), takes: [] }],
  bigintJsonCodec: [],
  jsonCodec: [],
  liveConfig: [
    one("client", undefined, "object"),
    PATH,
    provided({ ...WAIT, ...ERRORS, schema: [], codec: [] }),
  ],
  parseInstance: [one("text", '{"name":"a","id":"b"}', "text", "path", "empty")],
  partition: [
    one("identifier", "a", "text", "path", "empty"),
    one("members", ["a"], "array"),
    one("items", ["a"], "array"),
  ],
  uniqueName: [one("client", undefined, "object"), PATH, one("prefix", "p", "text", "empty"), ...WAITS],
};

/** A client that records its calls and performs none of them. */
function silentClient(): { readonly client: Client; readonly invoked: string[] } {
  const invoked: string[] = [];
  const own = { state: "connected", session: { id: new Int64(0, 1), password: new Uint8Array(16) } };
  const client = new Proxy(own, {
    get: (target, name: string) =>
      name in target
        ? target[name as keyof typeof target]
        : () => {
            invoked.push(name);
            if (name === "childrenPages")
              return { [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) };
            return name === "on" ? () => {} : new Promise(() => {});
          },
  });
  return { client: client as unknown as Client, invoked };
}

const exported = recipes as unknown as Record<
  string,
  AnyFunction & (new (...args: unknown[]) => Record<string, AnyFunction>)
>;

it("the lists are complete", () => {
  const names = [...Object.keys(CLASSES), ...Object.keys(FUNCTIONS), ...RESULTS].sort();
  expect(Object.keys(recipes).sort()).toEqual(names);
  for (const [name, { methods }] of Object.entries(CLASSES))
    expect(methodsOf(exported[name]!), name).toEqual(Object.keys(methods).sort());
});

describe.each(Object.entries(CLASSES))(
  "an invalid argument is rejected before anything is sent: %s",
  (name, subject) => {
    const Recipe = exported[name]!;
    const right = subject.constructor.map((argument) => argument.right);

    it("new", async () => {
      const { client, invoked } = silentClient();
      const args = [one("client", client, "object"), ...subject.constructor];
      await refuses(args, (...provided) => new Recipe(...provided), invoked);
    });

    it.each([["new", []], ...Object.entries(subject.methods)] as [string, readonly Argument[]][])(
      "null options are treated as no options: %s",
      async (method, args) => {
        const { client } = silentClient();
        const orNull = (all: readonly Argument[]) =>
          all.map(({ name, right, fields }) =>
            fields !== undefined && name === "" && Object.keys(right ?? {}).length === 0 ? null : right,
          );
        const recipe = new Recipe(client, ...orNull(subject.constructor));
        if (method === "new") return;
        const result = (async () => recipe[method]!(...orNull(args)))();
        const error = await Promise.race([result, new Promise(setImmediate)]).catch((reason) => reason);
        expect(error).not.toBeInstanceOf(TypeError);
      },
    );

    it.each(Object.entries(subject.methods))("%s", async (method, args) => {
      const { client, invoked } = silentClient();
      await refuses(args, (...provided) => new Recipe(client, ...right)[method]!(...provided), invoked);
    });
  },
);

it.each(Object.entries(FUNCTIONS))("an invalid argument is rejected: %s", async (name, args) => {
  const { client, invoked } = silentClient();
  const whole = args.map((argument) =>
    argument.name === "client" ? { ...argument, right: client } : argument,
  );
  await refuses(whole, exported[name]!, invoked);
});

it("messages state the problem, the actual value and the likely intent", () => {
  const { client } = silentClient();
  const { Barrier, Lock, Semaphore, SetPartitioner } = recipes;
  const wrong = (value: unknown): never => value as never;
  expect(() => new Lock(wrong("127.0.0.1:2181"), "/l")).toThrow(
    'Lock: client must be a client returned by connect, not a string ("127.0.0.1:2181")',
  );
  expect(() => new Semaphore(client, "/s", wrong({ maxLease: 3 }))).toThrow(
    'Semaphore has no option "maxLease": did you mean "maxLeases"?',
  );
  expect(() => new Barrier(client, "/b", wrong(42))).toThrow(
    "Barrier: options must be an object with onError, onWarning, not a number (42)",
  );
  expect(() => new SetPartitioner(client, "/s", { items: ["a", "b/c"] })).toThrow(
    'SetPartitioner: items[1] must be a znode\'s name, without "/", not "b/c": it has a "/"',
  );
});
