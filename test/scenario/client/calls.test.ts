import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Client, connect, op, Perms } from "../../../src/client/index.ts";
import { ClientTestServer } from "../../support/servers/client-server.ts";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";

const text = (data: Uint8Array | null): string | null =>
  data === null ? null : new TextDecoder().decode(data);

describe("calls against our server", () => {
  const server = new ClientTestServer({}, ["-Dzookeeper.extendedTypesEnabled=true"]);
  let zk: Client;

  beforeAll(async () => {
    await server.start();
    zk = await connect(server.address, { sessionTimeoutMs: 5000 });
  });

  afterAll(async () => {
    await zk?.close();
    await server.dispose();
  });

  it("creates, reads, changes and deletes", async () => {
    expect(zk.state).toBe("connected");
    const { path, stat, zxid } = await zk.create("/a", { data: "one" });
    expect(path).toBe("/a");
    expect(stat.czxid).toBe(zxid);
    expect(text((await zk.get("/a")).data)).toBe("one");
    expect((await zk.set("/a", "two", { version: 0 })).version).toBe(1);
    expect(text((await zk.get("/a")).data)).toBe("two");
    expect(await zk.exists("/b")).toBeNull();
    expect((await zk.exists("/a"))?.version).toBe(1);
    expect((await zk.children("/")).children.sort()).toEqual(["a", "zookeeper"]);
    await zk.delete("/a");
    await expect(zk.get("/a")).rejects.toMatchObject({ code: "NONODE", path: "/a", op: "getData" });
  });

  it("deleteAll handles more znodes than the call queue allows", async () => {
    const small = await connect(server.address, { pendingCallsMax: 20 });
    await zk.create("/many");
    await Promise.all(Array.from({ length: 70 }, (_, i) => zk.createAll(`/many/${i}/a`)));
    await small.deleteAll("/many");
    expect(await zk.exists("/many")).toBeNull();
    await small.close();
  });

  it("deleteAll checks a wide parent without a request for each leaf, and overlooks no other child", async () => {
    const received = async () =>
      Number(/Received: (\d+)/.exec(await fourLetterWord(server.port, "srvr"))![1]);
    const counted = async (): Promise<number> => {
      let count = 0;
      await zk.deleteAll("/wide", {
        dryRun: true,
        requireReadable: true,
        onProgress: (_, total) => (count = total),
      });
      return count;
    };
    await zk.create("/wide");
    await zk.multi(Array.from({ length: 1000 }, (_, i) => op.create(`/wide/${i}`)));
    // A scan names only the largest child.
    await zk.set("/wide/0", "x".repeat(1000));
    const before = await received();
    expect(await counted()).toBe(1001);
    expect((await received()) - before).toBeLessThan(100);
    await zk.create("/wide/7/nested");
    expect(await counted()).toBe(1002);
    // The nested znode makes up for the hidden one in the scan's sum.
    await zk.setAcl("/wide/8", [{ perms: Perms.admin, id: { scheme: "world", id: "anyone" } }]);
    await expect(counted()).rejects.toMatchObject({ code: "NOAUTH", path: "/wide/8" });
  });

  it("deleteAll handles names that together exceed the request size", async () => {
    await zk.create("/long");
    await Promise.all(Array.from({ length: 900 }, (_, i) => zk.create(`/long/${"x".repeat(1500)}-${i}`)));
    await zk.deleteAll("/long");
    expect(await zk.exists("/long")).toBeNull();
  });

  it("multi", async () => {
    const [made, set, , gone, anew] = await zk.multi([
      op.create("/m"),
      op.set("/m", "x"),
      op.check("/m", { version: 1 }),
      op.delete("/m"),
      op.create("/m", { result: "pathAndStat" }),
    ]);
    expect(made).toMatchObject({ path: "/m", stat: null });
    expect(set.stat.version).toBe(1);
    expect(gone.type).toBe("delete");
    expect(anew.stat).toMatchObject({ version: 0, dataLength: 0 });
  });
});
