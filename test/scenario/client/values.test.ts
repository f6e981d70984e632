import { inspect } from "node:util";
import * as v from "valibot";
import { afterAll, beforeAll, describe, expect, expectTypeOf, it } from "vitest";
import { z } from "zod";
import {
  type Client,
  connect,
  digestAcl,
  Int64,
  InvalidDataError,
  READ_ACL,
} from "../../../src/client/index.ts";
import { startFaultProxy, startTestServer, type TestServer } from "../../../src/testing/index.ts";

let server: TestServer;
let zk: Client;

beforeAll(async () => {
  server = await startTestServer();
  zk = await server.connect();
});
afterAll(() => server.close());

describe("text", () => {
  it.each([
    ["/text", "größe 🦁", "größe 🦁"],
    ["/null", null, ""],
    ["/bom", "\uFEFFa", "\uFEFFa"],
  ])("reads %s as it was written", async (path, data, value) => {
    const { stat } = await zk.create(path, { data: "" });
    await zk.set(path, data);
    expect(await zk.getText(path)).toMatchObject({ value, stat: { czxid: stat.czxid, version: 1 } });
  });

  it("rejects bytes that are not UTF-8, so that an update cannot corrupt them", async () => {
    await zk.create("/binary", { data: Uint8Array.of(0xff, 0xfe) });
    await expect(zk.getText("/binary")).rejects.toThrow("getText /binary: the data is not UTF-8");
    await expect(zk.updateText("/binary", (text) => text)).rejects.toThrow(InvalidDataError);
    expect((await zk.exists("/binary"))?.version).toBe(0);
  });

  it("delivers the value before the event of its watch", async () => {
    await zk.create("/watched");
    const order: string[] = [];
    const read = zk.getText("/watched", { watch: () => order.push("event") }).then(() => order.push("value"));
    await Promise.all([read, zk.set("/watched", "new")]);
    expect(order).toEqual(["value", "event"]);
  });
});

describe("JSON", () => {
  const zod = z.object({ pool: z.number() });
  const valibot = v.object({ pool: v.number() });
  const asynchronous = zod.refine(async () => true);

  it("is created, replaced and read in one call each", async () => {
    const { stat } = await zk.createJson("/json", { pool: 1 }, { mode: "ephemeral" });
    expect(stat.ephemeralOwner).toEqual(zk.session?.id);
    await zk.setJson("/json", { pool: 2 }, { version: 0 });
    await expect(zk.setJson("/json", { pool: 3 }, stat)).rejects.toMatchObject({ code: "BADVERSION" });
    const { value } = await zk.getJson("/json", { schema: zod });
    expectTypeOf(value).toEqualTypeOf<{ pool: number }>();
    expectTypeOf((await zk.getJson("/json", { schema: valibot })).value).toEqualTypeOf<{ pool: number }>();
    expect(value).toEqual({ pool: 2 });
  });

  it.each(Object.entries({ zod, valibot, asynchronous }))("is validated by %s", async (name, schema) => {
    await zk.createJson(`/${name}`, { pool: "ten" });
    const error = await zk.getJson(`/${name}`, { schema }).catch((error) => error);
    expect(error).toBeInstanceOf(InvalidDataError);
    expect(error.message).toContain(`getJson /${name}: the value does not match the schema: pool: `);
    expect(error.issues).toHaveLength(1);
    await zk.setJson(`/${name}`, { pool: 10 });
    expect((await zk.getJson(`/${name}`, { schema })).value).toEqual({ pool: 10 });
  });

  it("creates the parents of an initial value on request", async () => {
    const view = zk.namespace("/no-parents");
    const update = (parents: boolean) => view.updateJson("/a/b", (n) => n + 1, { initial: 1, parents });
    await expect(update(false)).rejects.toThrow("the option parents");
    expect((await update(true)).value).toBe(2);
  });

  it("accepts a byte order mark, and does not quote data that it rejects", async () => {
    await zk.create("/windows", { data: '\uFEFF{"a":1}\r\n' });
    expect((await zk.getJson("/windows")).value).toEqual({ a: 1 });
    await zk.set("/windows", "s3cr3t");
    await expect(zk.getJson("/windows")).rejects.toThrow(/^getJson \/windows: the data is not JSON$/);
  });

  it.each([[undefined], [1n], [() => {}]])("rejects %s, which has no JSON form", async (value) => {
    await expect(zk.setJson("/json", value)).rejects.toMatchObject({ name: "MisuseError" });
    await expect(zk.createJson("/other", value)).rejects.toMatchObject({ name: "MisuseError" });
  });

  it("rejects a schema that is not a validator", async () => {
    await expect(zk.getJson("/json", { schema: {} as never })).rejects.toThrow("Standard Schema");
  });
});

describe("compare-and-set", () => {
  it("applies every one of many concurrent updates once, also while the znode is created", async () => {
    const clients = await Promise.all([1, 2, 3, 4].map(() => server.connect()));
    const increment = (client: Client) => client.updateJson("/count", (n) => n + 1, { initial: 0 });
    const results = await Promise.all(
      clients.flatMap((client) => [1, 2, 3, 4, 5].map(() => increment(client))),
    );
    expect(results.map(({ value }) => value).sort((a, b) => a - b)).toEqual(
      Array.from({ length: 20 }, (_, i) => i + 1),
    );
    expect((await zk.getJson("/count")).value).toBe(20);
  });

  it("gives every attempt its own copy of the initial value", async () => {
    await zk.ensurePath("/list");
    let attempts = 0;
    const append = async (list: number[]) => {
      list.push(++attempts);
      if (attempts === 1) await zk.set("/list", "");
      return list;
    };
    expect((await zk.updateJson("/list", append, { initial: [] })).value).toEqual([2]);
  });

  it("stops after attemptsMax, and does not create a znode without an initial value", async () => {
    await zk.create("/busy");
    const interfere = async () => `${(await zk.set("/busy", "theirs")).version}`;
    await expect(zk.updateText("/busy", interfere, { attemptsMax: 3 })).rejects.toThrow(
      "BADVERSION (-103) from updateText",
    );
    expect(await zk.getText("/busy")).toMatchObject({ value: "theirs", stat: { version: 3 } });
    await expect(zk.updateText("/missing", () => "a")).rejects.toMatchObject({ code: "NONODE" });
  });

  it("does not write a value that the schema rejects, and passes on the updater's own error", async () => {
    await zk.createJson("/positive", 1);
    await expect(zk.updateJson("/positive", (n) => -n, { schema: z.number().positive() })).rejects.toThrow(
      InvalidDataError,
    );
    await expect(zk.updateJson("/positive", () => zk.get("/nope"))).rejects.toThrow("from get /nope");
    expect((await zk.exists("/positive"))?.version).toBe(0);
  });

  it("does not repeat a write whose reply was lost", async () => {
    const proxy = await startFaultProxy({ target: server.connectString });
    const client = await connect(proxy.connectString);
    await zk.createJson("/once", 0);
    await zk.exists("/once", { watch: () => proxy.cut() });
    const increment = (n: number) => {
      proxy.drop("toClient");
      return n + 1;
    };
    await expect(client.updateJson("/once", increment)).rejects.toMatchObject({ outcome: "unknown" });
    expect((await zk.getJson("/once")).value).toBe(1);
    await proxy.close();
    await client.close();
  });
});

it("digestAcl accepts the user with the password, and grants only the given permissions", async () => {
  await zk.create("/guarded", { acl: [...digestAcl("bob", "s3cr3t:é", { perms: "w" }), ...READ_ACL] });
  const bob = await server.connect({ auth: [{ scheme: "digest", auth: "bob:s3cr3t:é" }] });
  await bob.set("/guarded", "by bob");
  await expect(bob.create("/guarded/child")).rejects.toMatchObject({ code: "NOAUTH" });
  await expect(zk.set("/guarded", "by anyone")).rejects.toMatchObject({ code: "NOAUTH" });
  expect(() => digestAcl("a:b", "s3cr3t")).toThrow("colon");
});

it("prints and serialises session ids in hexadecimal, and keeps the halves that programs stored", async () => {
  const { stat } = await zk.create("/owned", { mode: "ephemeral" });
  const hex = String(zk.session?.id);
  expect(inspect(stat)).toContain(`ephemeralOwner: ${hex},`);
  const { ephemeralOwner } = JSON.parse(JSON.stringify(stat));
  expect(ephemeralOwner.hex).toBe(hex);
  expect(new Int64(ephemeralOwner.hi, ephemeralOwner.lo)).toEqual(stat.ephemeralOwner);
});

describe("values that JSON would change", () => {
  it("never rounds an integer that an update does not touch", async () => {
    await zk.create("/long", { data: '{"session":72057594037927937,"n":1}' });
    await expect(zk.updateJson<object>("/long", (old) => ({ ...old, n: 2 }))).rejects.toThrow(
      "would be rounded",
    );
    expect((await zk.exists("/long"))?.version).toBe(0);
  });

  it("updates long digit strings, long fractions and the largest safe integer", async () => {
    const value = { id: '"72057594037927937', third: 1 / 3, max: Number.MAX_SAFE_INTEGER };
    await zk.createJson("/exact", value);
    expect((await zk.updateJson("/exact", (old) => old)).value).toEqual(value);
  });

  it.each([Number.NaN, Number.POSITIVE_INFINITY, new Map([[1, 2]]), new Set([1])])(
    "does not write %s",
    async (n) => {
      await expect(zk.updateJson<unknown>("/lossy", () => ({ n }), { initial: {} })).rejects.toThrow(
        '"n" is',
      );
      expect(await zk.exists("/lossy")).toBeNull();
    },
  );
});
