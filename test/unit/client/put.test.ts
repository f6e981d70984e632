// A Stat shows no owner for a container or a TTL znode, so `put` must not take either for a persistent znode.
import { expect, onTestFinished, test, vi } from "vitest";
import { inspect } from "../../../src/actions/inspect.ts";
import { op, parseAcl } from "../../../src/client/index.ts";
import { INSPECTIONS } from "../../../src/protocol/inspection.ts";
import { actionWorld } from "../../support/clients/action-world.ts";
import { beforeCall } from "../../support/clients/before-call.ts";

const world = actionWorld();
const PERSISTENT = { mode: "persistent" } as const;
const newPath = async (): Promise<string> => `${await world.plant()}/n`;

async function stateOf(path: string): Promise<unknown[]> {
  return [(await world.ann.getText(path)).value, (await inspect(world.ann, "znode", path))?.mode];
}

for (const lifetime of [{ mode: "container" }, { mode: "persistent-ttl", ttlMs: 600_000 }] as const) {
  const { mode } = lifetime;

  test(`put makes a ${mode} znode persistent, and keeps its ACL`, async () => {
    const path = await newPath();
    const acl = parseAcl("world:anyone:rwa");
    await world.zk.create(path, { ...lifetime, acl });
    await world.zk.put(path, "own", PERSISTENT);
    expect(await stateOf(path)).toEqual(["own", "persistent"]);
    expect((await world.zk.getAcl(path)).acl).toEqual(acl);
  });

  test(`putJson makes a ${mode} znode persistent that is the root of a view`, async () => {
    const path = await newPath();
    await world.zk.create(path, lifetime);
    await world.zk.namespace(path).putJson("/", 1, PERSISTENT);
    expect(await stateOf(path)).toEqual(["1", "persistent"]);
  });

  test(`put without a mode keeps a ${mode} znode`, async () => {
    const path = await newPath();
    await world.zk.create(path, lifetime);
    await world.zk.put(path, "own");
    expect(await stateOf(path)).toEqual(["own", mode]);
  });

  test.each(["child", INSPECTIONS.znode])(`put fails for a ${mode} znode with the child %s`, async (name) => {
    const path = await newPath();
    await world.zk.create(path, { ...lifetime, data: "old" });
    await world.zk.create(`${path}/${name}`);
    await expect(world.zk.put(path, "own", PERSISTENT)).rejects.toMatchObject({ code: "NOTEMPTY" });
    expect((await world.zk.getText(path)).value).toBe("old");
  });

  test(`put notices a ${mode} znode that replaces a persistent one of the same version`, async () => {
    const path = await newPath();
    await world.zk.create(path);
    beforeCall(world.zk, "set", path, () => world.ann.multi([op.delete(path), op.create(path, lifetime)]));
    await world.zk.put(path, "own", PERSISTENT);
    expect(await stateOf(path)).toEqual(["own", "persistent"]);
  });

  test.each(["exists", "get"] as const)(
    `put fails for a ${mode} znode that becomes unreadable before its %s`,
    async (step) => {
      const path = await newPath();
      await world.zk.create(path, lifetime);
      beforeCall(world.zk, step, path, () => world.protect(path, "w"));
      await expect(world.zk.put(path, "own", PERSISTENT)).rejects.toMatchObject({ code: "NOAUTH" });
    },
  );
}

test("put only writes a persistent znode, which keeps its children", async () => {
  const path = await world.plant("/child");
  const { czxid } = (await world.zk.exists(path))!;
  expect(await world.zk.put(path, "own", PERSISTENT)).toMatchObject({ czxid, version: 1, numChildren: 1 });
});

test("put notices a persistent znode that replaces its ephemeral one", async () => {
  const path = await newPath();
  await world.zk.create(path, { mode: "ephemeral" });
  beforeCall(world.zk, "set", path, () => world.ann.multi([op.delete(path), op.create(path)]));
  await world.zk.put(path, "own", { mode: "ephemeral" });
  expect(await stateOf(path)).toEqual(["own", "ephemeral"]);
});

test.each(["container", "ephemeral"] as const)(
  "put does not give a replaced %s znode an ACL whose hashes are masked",
  async (mode) => {
    const path = await newPath();
    await world.ann.create(path, { mode, acl: parseAcl("auth::cdrwa,world:anyone:rw") });
    const { acl } = await world.ann.getAcl(path);
    await expect(world.zk.put(path, "own", PERSISTENT)).rejects.toMatchObject({ code: "NOAUTH" });
    await world.ann.put(path, "own", PERSISTENT);
    expect((await world.ann.getAcl(path)).acl).toEqual(acl);
  },
);

test.each([
  ["persistent", "rw"],
  ["persistent", "w"],
  ["ephemeral", "rw"],
  ["ephemeral", "w"],
] as const)("put writes a %s znode once if its ACL changes to %s meanwhile", async (mode, perms) => {
  const path = await newPath();
  await world.ann.create(path, { mode });
  beforeCall(world.ann, "set", path, () => world.zk.setAcl(path, parseAcl(`world:anyone:${perms}`)));
  expect(await world.ann.put(path, "own", { mode })).toMatchObject({ version: 1 });
});

test("put writes once if the ACL changes on a server that reveals no lifetime", async () => {
  const path = await world.plant();
  const get = world.zk.get.bind(world.zk);
  const apache = vi.spyOn(world.zk, "get").mockImplementation(() => get("/no/such/znode"));
  onTestFinished(() => apache.mockRestore());
  beforeCall(world.zk, "set", path, () => world.protect(path, "rw"));
  expect(await world.zk.put(path, "own", PERSISTENT)).toMatchObject({ version: 1 });
});
