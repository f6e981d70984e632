// Calls that worked with version 0.1.0, and that argument validation must therefore accept.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, expectTypeOf, it, vi } from "vitest";
import { type Fields, Options } from "../../../src/base/arguments/index.ts";
import { type Client, connectLazily, MisuseError, op, READ_ACL } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import { textOf } from "../../../src/recipes/shared/znode-path.ts";
import type { RunningServer } from "../../../src/server/index.ts";
import {
  startFaultProxy,
  startTestEnsemble,
  startTestServer,
  type TestServer,
} from "../../../src/testing/index.ts";

// Checked by the compiler.
expectTypeOf<RunningServer["listen"]>().toEqualTypeOf<() => Promise<void>>();

let server: TestServer;
let zk: Client;
let path: string;
beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
beforeEach(async () => {
  ({ path } = await zk.create("/n", { mode: "persistent-sequential", data: "old" }));
});
afterAll(() => server.close());

// Many of these calls warn of the options that they ignore.
beforeEach(() => {
  const warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  return () => warnings.mockRestore();
});

/** A value that only a JavaScript program can pass. */
const untyped = (value: unknown): never => value as never;
const textAt = async (at: string): Promise<string> => textOf((await zk.get(at)).data);
const BAD_VERSION = { code: "BADVERSION" };

describe("other objects as options", () => {
  it("a Stat makes a write conditional", async () => {
    const { stat } = await zk.get(path);
    const second = await zk.set(path, "1", stat);
    await expect(zk.set(path, "lost", stat)).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.delete(path, stat)).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.deleteAll(path, untyped(stat))).rejects.toMatchObject(BAD_VERSION);
    await expect(zk.multi([op.check(path, stat)])).rejects.toMatchObject(BAD_VERSION);
    await zk.multi([op.set(path, "2", second)]);
    const last = await zk.setAcl(path, [{ ...READ_ACL[0]!, perms: 31 }], stat);
    await expect(zk.setAcl(path, READ_ACL, stat)).rejects.toMatchObject(BAD_VERSION);
    await zk.delete(path, last);
  });

  it("a Hold supplies its signal", async () => {
    const holder = await server.connect();
    const hold = await new recipes.Lock(holder, `${path}/lock`).acquire();
    expect(textOf((await zk.get(path, hold)).data)).toBe("old");
    expect(await new recipes.Counter(zk, `${path}/counter`).get(hold)).toBe(0);
    await holder.close();
    await expect(zk.get(path, hold)).rejects.toMatchObject({ name: "AbortError" });
  });

  it("an AbortController supplies its signal, although that is a getter", async () => {
    const controller = new AbortController();
    await zk.get(path, controller);
    controller.abort();
    await expect(zk.get(path, controller)).rejects.toMatchObject({ name: "AbortError" });
    await expect(new recipes.Lock(zk, path).acquire(controller)).rejects.toMatchObject({
      name: "AbortError",
    });
  });

  it("one object serves several calls, and never replaces an argument", async () => {
    const shared = {
      deadlineMs: 60_000,
      version: -1,
      data: "shared",
      path: "/other",
      type: "get",
      traceId: 7,
    };
    await zk.create(`${path}/a`, shared);
    await zk.multi([op.set(path, "own", shared), op.create(`${path}/b`, shared)], shared);
    expect([await textAt(path), await textAt(`${path}/b`)]).toEqual(["own", "shared"]);
    await new recipes.Barrier(zk, `${path}/c`, untyped(shared)).wait(shared);
    await zk.deleteAll(path, shared);
  });

  it("no option of another call, and no field of a Stat or a Hold, is reported as a misspelling", async () => {
    await using hold = await new recipes.Lock(zk, path).acquire();
    const descriptions = await exportedDescriptions();
    expect(descriptions.length).toBeGreaterThan(40);
    const objects = [hold, (await zk.get(path)).stat, op.create("/a", { result: "path" })];
    const names = new Set([...objects, ...descriptions.map(({ fields }) => fields)].flatMap(Object.keys));
    const rejected = [...names].filter((name) =>
      descriptions.some((options) => options.issueOf({ [name]: 1 })?.problem.startsWith("has no option")),
    );
    expect(rejected.sort(), "add these to API_NAMES in src/base/arguments/misspelling.ts").toEqual([]);
  });

  it.each(["dat", "Data", "dtaa", "ttl", "acls", "singal", "deadline", "deadlineMS", "protecton"])(
    "%s is a misspelling",
    async (name) => {
      await expect(zk.create(`${path}/a`, { [name]: 1 })).rejects.toThrow(
        `has no option "${name}": did you mean`,
      );
      expect(await zk.exists(`${path}/a`)).toBeNull();
    },
  );

  it.each(["node", "code", "name", "line", "sign", "id", "meta", "retries"])(
    "%s is not a misspelling",
    async (name) => {
      await zk.create(`${path}/a`, { [name]: 1 });
    },
  );
});

async function exportedDescriptions(): Promise<Options<Fields>[]> {
  const found: Options<Fields>[] = [];
  const tasks = readdirSync(join(import.meta.dirname, "../../../src/recipes")).filter(
    (name) => !name.endsWith(".ts"),
  );
  for (const directory of ["client", "client/feed", ...tasks.map((task) => `recipes/${task}`), "testing"]) {
    const root = join(import.meta.dirname, "../../../src", directory);
    for (const file of readdirSync(root).filter((name) => name.endsWith(".ts")))
      found.push(
        ...Object.values(await import(join(root, file))).filter((value) => value instanceof Options),
      );
  }
  return found;
}

describe("values outside the types", () => {
  it("undefined data means empty data", async () => {
    await zk.set(path, untyped(undefined));
    expect((await zk.get(path)).data).toHaveLength(0);
    await zk.multi([op.set(path, "a"), op.set(path, untyped(undefined))]);
    expect((await zk.get(path)).data).toHaveLength(0);
    const queue = new recipes.Queue(zk, path);
    await queue.put(untyped(undefined));
    expect(await queue.poll()).toHaveLength(0);
  });

  it("null options and false are ignored", async () => {
    await zk.set(path, "a", untyped({ version: null, deadlineMs: null, signal: null }));
    await zk.create(`${path}/a`, untyped({ acl: null, data: null }));
    expect((await zk.get(`${path}/a`, untyped(false))).data).toBeNull();
  });

  it("a version may be a string of digits", async () => {
    await zk.set(path, "a", untyped({ version: "0" }));
    await zk.multi([op.set(path, "b", untyped({ version: "1" }))]);
    await expect(zk.delete(path, untyped({ version: "1" }))).rejects.toMatchObject(BAD_VERSION);
    await zk.delete(path, untyped({ version: "2" }));
  });
});

describe("recipes", () => {
  it.each([
    [0, 1],
    [-1, 1],
    [1.5, 2],
  ])("terms: %d leads %d times", async (terms, expected) => {
    let count = 0;
    await new recipes.LeaderSelector(zk, path).run(async () => void count++, { terms });
    expect(count).toBe(expected);
  });

  it("accept a stub as the client, but not a promise of one", async () => {
    expect(new recipes.Lock(untyped({}), "/lock").path).toBe("/lock");
    expect(() => new recipes.Lock(untyped(Promise.resolve(zk)), "/lock")).toThrow(MisuseError);
  });

  it("caches find nothing under a name that cannot exist", async () => {
    await using tree = await new recipes.TreeCache(zk, path, { depth: -1 }).start();
    await using children = await new recipes.ChildrenCache(zk, path).start();
    await using discovery = await new recipes.ServiceDiscovery(zk, path).start();
    expect([tree.get("a"), children.get("a/b"), discovery.pick("")]).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    expect(tree.children("a/")).toEqual([]);
  });

  it("a service is stored as it was described", async () => {
    await using discovery = new recipes.ServiceDiscovery(zk, path);
    const service = {
      name: "a/b",
      id: "1",
      address: null,
      port: "80",
      sslPort: -1,
      registrationTimeUTC: 0.5,
    };
    const registration = await discovery.register(untyped(service));
    await registration.update({ ...registration.instance, enabled: false });
    expect(JSON.parse(await textAt(`${path}/a/b/1`))).toMatchObject({ ...service, enabled: false });
  });

  it("a codec may return text", async () => {
    const codec = { encode: JSON.stringify, decode: (data: Uint8Array) => JSON.parse(textOf(data)) };
    await new recipes.SharedValue<number>(zk, `${path}/a`, 0, untyped(codec)).set(5);
    expect(await textAt(`${path}/a`)).toBe("5");
  });

  it("worker ids may be unlimited", async () => {
    const { id, hold } = await new recipes.WorkerIds(zk, path, { count: Number.POSITIVE_INFINITY }).claim();
    await hold.release();
    expect(id).toBe(0);
  });
});

describe("menagerie/testing", () => {
  it("ignores settings that are unknown or set by an option", async () => {
    const settings = { foo: "1", clientPort: "1", dataDir: "/elsewhere" };
    await using other = await startTestServer({ settings, port: untyped("0") });
    expect((await other.connect()).state).toBe("connected");
    await using ensemble = await startTestEnsemble({ size: 1, settings: { foo: "1", "server.1": "a:1:2" } });
    expect(await ensemble.leader()).toBe(1);
  });

  it("accepts a logger that lacks a level, as console does", async () => {
    const lines: string[] = [];
    await using _ = await startTestServer({
      log: untyped({ info: (_: object, line: string) => lines.push(line) }),
    });
    expect(lines).toContain("serving clients");
  });

  it("a proxy fault without a direction applies to both directions", async () => {
    await using proxy = await startFaultProxy({ target: server.connectString });
    proxy.hold(untyped(undefined));
    await using client = connectLazily(proxy.connectString);
    proxy.heal();
    await client.when("connected");
  });
});
