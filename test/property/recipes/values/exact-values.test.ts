// What is stored or handed to the program is exactly what was meant, or the call fails with the cause.
import { expect } from "vitest";
import { z } from "zod";
import type { Rng } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { ValueOptions } from "../../../../src/recipes/index.ts";
import {
  Digits,
  type Document,
  nest,
  oneOf,
  programValueOf,
  randomDocument,
  randomLongId,
  randomNumber,
  textOf,
  withDigits,
} from "../../../support/recipes/random-documents.ts";
import { type Process, scenario } from "../../../support/recipes/scenario.ts";
import { IS_FULL_TIER } from "../../../support/suites/tiers.ts";

const SEEDS = IS_FULL_TIER ? 25 : 8;
const WEB = { name: "web", id: "1", address: "host" };

/** Declares a test that runs once for each seed, each time with a path of its own. */
function forSeeds(name: string, run: (a: Process, path: string, rng: Rng) => Promise<void>): void {
  scenario(name, async (a) => {
    for (let seed = 1; seed <= SEEDS; seed++)
      await run(a, `/seed-${seed}`, createPrng(seed)).catch((error) => {
        throw Object.assign(error, { message: `seed ${seed}: ${error.message}` });
      });
  });
}

/** The data of all znodes below a path that have any. */
async function storedBelow({ zk }: Pick<Process, "zk">, path: string): Promise<string[]> {
  if ((await zk.exists(path)) === null) return [];
  const texts = [(await zk.getText(path)).value];
  for (const name of (await zk.children(path)).children)
    texts.push(...(await storedBelow({ zk }, `${path}/${name}`)));
  return texts.filter((text) => text !== "");
}

type Options = ValueOptions<unknown>;
/** Stores `text` as another program would, and resolves with what this one gets. Failures may go to `onError`. */
type Reader = (a: Process, path: string, text: string, options: Options) => Promise<unknown>;

const READERS: Readonly<Record<string, Reader>> = {
  async getJson({ zk }, path, text, { codec }) {
    await zk.put(path, text);
    return codec?.decode((await zk.get(path)).data!) ?? (await zk.getJson(path)).value;
  },
  async liveConfig({ zk, recipes }, path, text, options) {
    await zk.put(path, text);
    await using config = await recipes.liveConfig(zk, path, { ...options, default: "default" });
    return config.value;
  },
  async NodeCache({ zk, recipes }, path, text, options) {
    await zk.put(path, text);
    await using cache = await new recipes.NodeCache(zk, path, options).start();
    return cache.current!.value;
  },
  async "a running ChildrenCache"({ zk, recipes }, path, text, options) {
    await using cache = await new recipes.ChildrenCache(zk, path, options).start();
    await zk.put(`${path}/a`, text);
    await zk.put(`${path}/b`, "1");
    await cache.settled();
    expect(cache.values().get("b")).toBe(1);
    return cache.values().get("a");
  },
  async TreeCache({ zk, recipes }, path, text, options) {
    await zk.put(`${path}/a/b`, text);
    await using cache = await new recipes.TreeCache(zk, path, options).start();
    return cache.get(`${path}/a/b`)!.value;
  },
  async "SharedValue.get"({ zk, recipes }, path, text, { codec }) {
    await zk.put(path, text);
    return (await new recipes.SharedValue(zk, path, null, codec).get()).value;
  },
  async "SharedValue.watch"({ zk, recipes, sleep }, path, text, options) {
    await using shared = new recipes.SharedValue<unknown>(zk, path, "initial", options);
    const values: unknown[] = [];
    await shared.watch(({ value }) => values.push(value));
    await zk.put(path, text);
    await sleep(100);
    return values[1];
  },
  async Queue({ zk, recipes }, path, text, options) {
    await new recipes.Queue(zk, path).put(text);
    return new recipes.Queue(zk, path, options).poll();
  },
  async PriorityQueue({ zk, recipes }, path, text, options) {
    await new recipes.PriorityQueue(zk, path).put(text, 1);
    return new recipes.PriorityQueue(zk, path, options).poll();
  },
  async LockingQueue({ zk, recipes }, path, text, options) {
    await new recipes.LockingQueue(zk, path).put(text);
    const taken = await new recipes.LockingQueue(zk, path, options)
      .take({ deadlineMs: 100 })
      .catch((error) => {
        if (error.name !== "DeadlineError") throw error;
      });
    return taken?.value;
  },
  async WorkerQueue({ zk, recipes, sleep, route }, path, text, options) {
    await new recipes.LockingQueue(zk, path).put(text);
    const queue = new recipes.WorkerQueue(zk, path, options);
    const jobs: unknown[] = [];
    const worker = queue.work((job) => void jobs.push(job));
    await sleep(500);
    const { requests } = route;
    await sleep(500);
    expect(route.requests - requests, "a job that is left keeps no worker busy").toBeLessThan(3);
    await worker.stop();
    expect(await queue.deadLetters()).toEqual([]);
    return jobs[0];
  },
  async ServiceDiscovery({ zk, recipes }, path, text, options) {
    await zk.put(`${path}/web/1`, `{"name": "web", "payload" : ${text} , "id": "1"}`);
    await zk.put(`${path}/other/1`, '{"name":"other","id":"1","payload":1}');
    await using services = await new recipes.ServiceDiscovery(zk, path, options).start();
    expect(services.pick("other")?.payload).toBe(1);
    return services.pick("web")?.payload;
  },
  async parseInstance({ zk, recipes }, path, text) {
    await zk.put(path, text);
    return recipes.parseInstance(`{"name":"web","id":"1","payload":${text}}`).payload;
  },
};
/** These read JSON without being given a codec. */
const PLAIN = ["getJson", "liveConfig", "WorkerQueue", "ServiceDiscovery", "parseInstance"];

for (const [name, read] of Object.entries(READERS)) {
  const plain = ({ recipes }: Process): Options =>
    PLAIN.includes(name) ? {} : { codec: recipes.jsonCodec() };
  const withLongId = (rng: Rng) => nest<Document>(rng, randomLongId(rng), () => randomDocument(rng));

  forSeeds(`${name} returns what is stored`, async (a, path, rng) => {
    const document = { document: randomDocument(rng) };
    expect(await read(a, path, textOf(document, " "), plain(a))).toEqual(programValueOf(document));
  });

  forSeeds(`${name} reports a long integer, and leaves it stored`, async (a, path, rng) => {
    const [text, errors] = [textOf(withLongId(rng), " "), [] as unknown[]];
    const onError = (error: unknown): void => void errors.push(error);
    expect(await read(a, path, text, { ...plain(a), onError }).catch(onError)).toBeUndefined();
    expect(errors).toMatchObject([
      { name: "InvalidDataError", message: expect.stringMatching(/would be rounded.*bigintJsonCodec/) },
    ]);
    expect((await storedBelow(a, path)).join()).toContain(text);
  });

  if (name !== "parseInstance")
    forSeeds(`${name} reads a long integer with bigintJsonCodec`, async (a, path, rng) => {
      const document = withLongId(rng);
      const value = await read(a, path, textOf(document, " "), { codec: a.recipes.bigintJsonCodec() });
      expect(value).toEqual(programValueOf(document));
    });
}

type Writer = (a: Process, path: string, value: unknown, options: Options) => Promise<unknown>;

const CLIENT_WRITERS: Readonly<Record<string, Writer>> = {
  createJson: ({ zk }, path, value) => zk.createJson(path, value),
  putJson: ({ zk }, path, value) => zk.putJson(path, value),
  setJson: ({ zk }, path, value) => zk.create(path).then(() => zk.setJson(path, value)),
  updateJson: ({ zk }, path, value) => zk.updateJson<unknown>(path, () => value, { initial: 0 }),
  "updateJson with a schema": ({ zk }, path, value) =>
    zk.updateJson<unknown>(path, () => value, { initial: { written: 0 }, schema: z.unknown() }),
  "the initial value of updateJson": ({ zk }, path, initial) =>
    zk.updateJson(path, (same) => same, { initial }),
  async formatInstance({ zk, recipes }, path, payload) {
    await zk.put(path, recipes.formatInstance({ ...recipes.parseInstance(JSON.stringify(WEB)), payload }));
  },
  "register without a codec": ({ zk, recipes }, path, payload) =>
    new recipes.ServiceDiscovery(zk, path).register({ ...WEB, payload }),
};

const RECIPE_WRITERS: Readonly<Record<string, Writer>> = {
  "SharedValue.set": ({ zk, recipes }, path, value, options) =>
    new recipes.SharedValue<unknown>(zk, path, 0, options).set(value),
  async "SharedValue.trySet"({ zk, recipes }, path, value, options) {
    await zk.create(path);
    await new recipes.SharedValue<unknown>(zk, path, 0, options).trySet(value, 0);
  },
  "SharedValue.update": ({ zk, recipes }, path, value, options) =>
    new recipes.SharedValue<unknown>(zk, path, 0, options).update(() => value),
  "the initial value of SharedValue": ({ zk, recipes }, path, value, options) =>
    new recipes.SharedValue(zk, path, value, options).get(),
  "Queue.put": ({ zk, recipes }, path, value, options) => new recipes.Queue(zk, path, options).put(value),
  "PriorityQueue.put": ({ zk, recipes }, path, value, options) =>
    new recipes.PriorityQueue(zk, path, options).put(value, 1),
  "LockingQueue.put": ({ zk, recipes }, path, value, options) =>
    new recipes.LockingQueue(zk, path, options).put(value),
  "WorkerQueue.put": ({ zk, recipes }, path, value, options) =>
    new recipes.WorkerQueue(zk, path, options).put(value),
  register: ({ zk, recipes }, path, payload, options) =>
    new recipes.ServiceDiscovery(zk, path, options).register({ ...WEB, payload }),
  async "Registration.update"({ zk, recipes }, path, payload, options) {
    await (await new recipes.ServiceDiscovery(zk, path, options).register(WEB)).update({ payload });
  },
};

class Secret {
  readonly #text = "hidden";

  get text(): string {
    return this.#text;
  }
}

const WITHOUT_JSON: readonly unknown[] = [
  Promise.resolve(1),
  new Map([[1, 2]]),
  new Set([1]),
  new WeakMap(),
  Object.assign(new Error("failed"), { code: 1 }),
  new ArrayBuffer(1),
  new Uint8Array(1),
  new Blob(["a"]),
  new URLSearchParams("a=1"),
  /a/,
  new Date(Number.NaN),
  new Secret(),
  [1].values(),
  () => 1,
  Symbol("a"),
  Number.NaN,
  Object(Number.POSITIVE_INFINITY),
  [undefined],
];

for (const [name, write] of Object.entries({ ...CLIENT_WRITERS, ...RECIPE_WRITERS })) {
  const plainValue = (rng: Rng) => programValueOf(randomDocument(rng));

  forSeeds(`${name} stores what it is given`, async (a, path, rng) => {
    const value = { written: [plainValue(rng), new Date(0), Object.create(null)] };
    await write(a, path, value, { codec: a.recipes.jsonCodec() });
    expect((await storedBelow(a, path)).join()).toContain(JSON.stringify(value));
  });

  forSeeds(`${name} refuses what has no JSON form`, async (a, path, rng) => {
    const part = WITHOUT_JSON[Number(path.split("-")[1]) % WITHOUT_JSON.length];
    const value = { written: nest(rng, part, () => plainValue(rng)) };
    await expect(write(a, path, value, { codec: a.recipes.jsonCodec() })).rejects.toMatchObject({
      name: "MisuseError",
      message: expect.stringContaining("must be writable as JSON"),
    });
    expect((await storedBelow(a, path)).join()).not.toContain("written");
  });

  if (name in RECIPE_WRITERS)
    forSeeds(`${name} writes a long integer with bigintJsonCodec`, async (a, path, rng) => {
      const document = nest<Document>(rng, randomLongId(rng), () => oneOf(rng, ["$&", "1", null]));
      await write(a, path, programValueOf(document), { codec: a.recipes.bigintJsonCodec() });
      expect((await storedBelow(a, path)).join()).toContain(textOf(document));
    });
}

const SETTINGS = z.object({
  runs: z.number(),
  price: z.number(),
  timeout: z.number().transform((seconds) => seconds * 1000),
  tags: z.array(z.string()).transform((tags) => new Set(tags)),
  pool: z.number().default(10),
  servers: z.array(
    z.object({ id: z.string(), weight: z.number(), share: z.number(), zone: z.string().default("a") }),
  ),
});
type Settings = z.output<typeof SETTINGS>;
type Fields = { [name: string]: Document };
type Stored = Fields & { servers: Fields[] };

/** Each edit is made twice: by the program on what it reads, and by the model on what is stored. */
const EDITS: readonly (readonly [(value: Settings) => Settings, (stored: Stored) => unknown])[] = [
  [(value) => value, () => {}],
  [(value) => ({ ...value, runs: 7 }), (stored) => (stored.runs = new Digits("7"))],
  [(value) => Object.assign(value, { pool: 3 }), (stored) => (stored.pool = new Digits("3"))],
  [(value) => ({ ...structuredClone(value), runs: 8 }), (stored) => (stored.runs = new Digits("8"))],
  [(value) => ({ ...value, servers: value.servers.slice(1) }), ({ servers }) => servers.shift()],
  [
    (value) => ({ ...value, servers: structuredClone(value.servers).reverse() }),
    ({ servers }) => servers.reverse(),
  ],
  [
    (value) => ({ ...value, servers: value.servers.map((each) => ({ ...each, weight: 0 })).reverse() }),
    ({ servers }) => servers.reverse().map((each) => (each.weight = new Digits("0"))),
  ],
  [
    (value) => {
      for (const each of value.servers) Object.assign(each, { id: `${each.id}x`, share: 1 / 2 ** 3 });
      return value;
    },
    ({ servers }) =>
      servers.map((each) => Object.assign(each, { id: `${each.id}x`, share: new Digits("0.125") })),
  ],
  [
    (value) => {
      value.servers.unshift({ id: `new-${value.servers[0]?.id}`, weight: 0, share: 0, zone: "b" });
      return value;
    },
    ({ servers }) =>
      servers.unshift({
        id: `new-${servers[0]?.id}`,
        weight: new Digits("0"),
        share: new Digits("0"),
        zone: "b",
      }),
  ],
];

type Update = (a: Process, path: string, change: (value: Settings) => Settings) => Promise<unknown>;
const INITIAL = { runs: 0, price: 0, timeout: 0, tags: [], servers: [] };

const UPDATES: Readonly<Record<string, Update>> = {
  updateJson: ({ zk }, path, change) => zk.updateJson(path, change),
  "updateJson with a schema": ({ zk }, path, change) => zk.updateJson(path, change, { schema: SETTINGS }),
  "SharedValue.update": ({ zk, recipes }, path, change) =>
    new recipes.SharedValue(zk, path, SETTINGS.parse(INITIAL), recipes.jsonCodec<Settings>()).update(change),
  "SharedValue.update with a schema": ({ zk, recipes }, path, change) =>
    new recipes.SharedValue(zk, path, INITIAL, { schema: SETTINGS }).update(change),
  "SharedValue.update with long integers": ({ zk, recipes }, path, change) =>
    new recipes.SharedValue(zk, path, INITIAL, {
      schema: SETTINGS,
      codec: recipes.bigintJsonCodec<Settings>(),
    }).update(change),
};

for (const [name, update] of Object.entries(UPDATES))
  forSeeds(`${name} writes only what the function has changed`, async (a, path, rng) => {
    const decimal = () => new Digits(`${1 + rng.below(1000)}.${oneOf(rng, ["50", "12345678901234567891"])}`);
    const stored: Stored = {
      runs: decimal(),
      price: randomNumber(rng),
      timeout: new Digits("5.0"),
      tags: ["x"],
      unknown: name.includes("long") ? randomLongId(rng) : randomDocument(rng),
      servers: Array.from({ length: 1 + rng.below(4) }, (_, at) => ({
        id: `server-${at}`,
        weight: decimal(),
        share: decimal(),
        unknown: randomDocument(rng),
      })),
    };
    await a.zk.put(path, textOf(stored, " "));
    for (let round = 0; round < 6; round++) {
      const [change, changeModel] = oneOf(rng, EDITS);
      await update(a, path, change);
      changeModel(stored);
      expect(withDigits((await a.zk.getText(path)).value)).toEqual(withDigits(textOf(stored)));
    }
  });

forSeeds("an instance's update keeps the stored form of all else", async ({ zk, recipes }, path, rng) => {
  const registration = await new recipes.ServiceDiscovery(zk, path).register({
    ...WEB,
    payload: { load: 0 },
  });
  const [added, unknown] = [textOf(randomDocument(rng)), textOf(randomLongId(rng))];
  const edited = (await zk.getText(`${path}/web/1`)).value.replace(
    '{"load":0}',
    () => `{"load":0,"added":${added}},"unknown":${unknown}`,
  );
  await zk.set(`${path}/web/1`, edited);
  await registration.update({ payload: { load: 1 } });
  const expected = edited.replace('"load":0', '"load":1');
  expect(withDigits((await zk.getText(`${path}/web/1`)).value)).toEqual(withDigits(expected));
});

forSeeds("discovery passes a payload's text to and from its codec", async ({ zk, recipes }, path, rng) => {
  const payload = textOf([randomDocument(rng), randomLongId(rng)], " ");
  await using services = await new recipes.ServiceDiscovery(zk, path, { codec: recipes.textCodec }).start();
  const registration = await services.register({ ...WEB, payload: "0" });
  await registration.update({ payload });
  await registration.update({ port: 1 });
  await services.settled();
  expect(services.pick("web")).toMatchObject({ payload, port: 1 });
  await expect(registration.update({ payload: '1,"enabled":false' })).rejects.toThrow("not JSON");
});

forSeeds("a Counter neither returns nor stores a rounded integer", async ({ zk, recipes }, path, rng) => {
  const [counter, { text }] = [new recipes.Counter(zk, path), randomLongId(rng)];
  await zk.put(path, text);
  await expect(counter.get()).rejects.toThrow("would be rounded");
  await expect(counter.add(0)).rejects.toThrow("would be rounded");
  await zk.put(path, String(2 ** 60));
  await expect(counter.add(256)).rejects.toThrow("exactly");
});

forSeeds("an AtomicLong is exact", async ({ zk, recipes }, path, rng) => {
  const [long, value] = [new recipes.AtomicLong(zk, path), BigInt(randomLongId(rng).text) / 2n];
  await long.set(value);
  expect(await long.increment()).toEqual({ before: value, after: value + 1n });
});
