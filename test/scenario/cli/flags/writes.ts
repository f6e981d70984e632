import { expect } from "vitest";
import { formatAcl, parseAcl } from "../../../../src/client/index.ts";
import { connectionCases, type FlagCase, type FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

const textOf = async (t: FlagWorld, below = "") => (await t.zk.getText(t.path + below)).value;
const aclOf = async (t: FlagWorld, below = "") => formatAcl((await t.zk.getAcl(t.path + below)).acl);
const exportFile = (t: FlagWorld, root: string) =>
  t.file(
    "export.json",
    JSON.stringify({ format: "menagerie-znodes/1", root, znodes: [{ path: "", data: "new" }] }),
  );

/** The command fails with a wrong version, and succeeds with the right one. */
const obeysVersion =
  (line: (path: string) => string): FlagCase =>
  async (t) => {
    const before = await t.zk.exists(t.path);
    expect((await t.run(`${line(t.path)} --if-version 1`)).err).toContain("is not the expected one");
    expect(await t.zk.exists(t.path)).toEqual(before);
    await t.ok(`${line(t.path)} --if-version 0`);
  };

/** The command says what it would do, and `t.path` stays as it is, without children. */
const changesNothing =
  (line: (t: FlagWorld) => string): FlagCase =>
  async (t) => {
    const before = await t.zk.exists(t.path);
    expect(await t.ok(`${line(t)} --dry-run`)).toMatch(/^Would /m);
    expect(await t.zk.exists(t.path)).toEqual(before);
  };

async function copyThroughRelay(t: FlagWorld, flags: string) {
  await t.ok(`copy ${t.path} ${t.path}/copy --to-server ${await t.relay(t.server.clientPort)} ${flags}`);
  expect(t.connections).toHaveLength(1);
  return t.connections;
}

const prunes: FlagCase = async (t) => {
  await t.zk.create(`${t.path}/old`);
  t.file("new", "");
  await t.ok(`import ${t.dir} ${t.path} --overwrite --prune --yes`);
  expect((await t.zk.children(t.path)).children).toEqual(["new"]);
};

/** The command creates an open znode below one that nobody may write. */
function widens(line: (t: FlagWorld) => string) {
  return async (t: FlagWorld): Promise<void> => {
    await t.zk.create(`${t.path}/open`);
    await t.zk.create(`${t.path}/closed`, { acl: parseAcl("world:anyone:cdr") });
    await t.ok(`${line(t)} --widen-acls`);
    expect(await aclOf(t, "/closed/new")).toBe("world:anyone:cdrwa");
  };
}

export default {
  set: {
    line: (t) => `set ${t.path} new`,
    async "--file"(t) {
      await t.ok(`set ${t.path} --file ${t.file("value", "new")}`);
      expect(await textOf(t)).toBe("new");
    },
    "--if-version": obeysVersion((path) => `set ${path} new`),
    async "--create"(t) {
      const line = `set ${t.path}/a/b new --create --json`;
      expect([await t.json(line), await t.json(line)]).toMatchObject([
        [{ created: true }],
        [{ created: false }],
      ]);
      expect(await textOf(t, "/a/b")).toBe("new");
    },
  },
  edit: { line: (t) => `edit ${t.path}` },
  create: {
    line: (t) => `create ${t.path}/a`,
    async "--file"(t) {
      await t.ok(`create ${t.path}/a --file -`, { input: "new" });
      expect(await textOf(t, "/a")).toBe("new");
    },
    async "--parents"(t) {
      await t.ok(`create ${t.path}/a/b --parents --acl world:anyone:cr`);
      expect([await aclOf(t, "/a"), await aclOf(t, "/a/b")]).toEqual(["world:anyone:cr", "world:anyone:cr"]);
    },
    async "--sequential"(t) {
      expect(await t.ok(`create ${t.path}/a --sequential`)).toBe(`${t.path}/a0000000000\n`);
    },
    async "--container"(t) {
      await t.ok(`create ${t.path}/a --container`);
      expect(await t.ok(`history ${t.path}/a --json`)).toContain('"mode":"container"');
    },
    async "--ttl"(t) {
      await t.ok(`create ${t.path}/a --ttl 2h`);
      expect(await t.ok(`history ${t.path}/a --json`)).toContain('"ttlMs":7200000');
    },
    async "--acl"(t) {
      await t.ok(`create ${t.path}/a --acl world:anyone:r`);
      expect(await aclOf(t, "/a")).toBe("world:anyone:r");
    },
  },
  delete: {
    line: (t) => `delete ${t.path}`,
    async "--recursive"(t) {
      await t.zk.createAll(`${t.path}/a/b`);
      await t.ok(`delete ${t.path} --recursive`);
      expect(await t.zk.exists(t.path)).toBeNull();
    },
    "--if-version": obeysVersion((path) => `delete ${path}`),
    "--dry-run": changesNothing((t) => `delete ${t.path}`),
  },
  "acl get": { line: (t) => `acl get ${t.path}` },
  "acl set": {
    line: (t) => `acl set ${t.path} world:anyone:r`,
    async "--recursive"(t) {
      await t.zk.create(`${t.path}/a`);
      await t.ok(`acl set ${t.path} world:anyone:r --recursive`);
      expect(await aclOf(t, "/a")).toBe("world:anyone:r");
    },
    async "--partial"(t) {
      await t.zk.create(`${t.path}/a`, { acl: parseAcl("world:anyone:rw") });
      const { code, err } = await t.run(`acl set ${t.path} world:anyone:r -R --partial`);
      expect([code, err]).toEqual([
        0,
        expect.stringContaining(`1 of 2 znodes, such as ${t.path}/a (NOAUTH)`),
      ]);
      expect([await aclOf(t), await aclOf(t, "/a")]).toEqual(["world:anyone:r", "world:anyone:rw"]);
    },
    "--if-version": obeysVersion((path) => `acl set ${path} world:anyone:r`),
  },
  import: {
    line: (t) => `import ${exportFile(t, `${t.path}/a`)}`,
    async "--overwrite"(t) {
      await t.ok(`import ${exportFile(t, t.path)} --overwrite`);
      expect(await textOf(t)).toBe("new");
    },
    async "--keep-existing"(t) {
      const before = await textOf(t);
      await t.ok(`import ${exportFile(t, t.path)} --keep-existing`);
      expect(await textOf(t)).toBe(before);
    },
    "--prune": prunes,
    "--yes": prunes,
    async "--acl"(t) {
      await t.ok(`import ${exportFile(t, `${t.path}/a`)} --acl world:anyone:r`);
      expect(await aclOf(t, "/a")).toBe("world:anyone:r");
    },
    "--widen-acls": widens((t) => `import ${exportFile(t, `${t.path}/closed/new`)}`),
    async "--exit-code"(t) {
      expect((await t.run(`import ${exportFile(t, t.path)} --dry-run --exit-code`)).code).toBe(3);
    },
    "--dry-run": changesNothing((t) => `import ${exportFile(t, `${t.path}/a`)}`),
  },
  copy: {
    line: (t) => `copy ${t.path} ${t.path}/copy`,
    async "--overwrite"(t) {
      await t.zk.create(`${t.path}/a`, { data: "new" });
      await t.ok(`copy ${t.path}/a ${t.path} --overwrite`);
      expect(await textOf(t)).toBe("new");
    },
    async "--keep-existing"(t) {
      await t.zk.create(`${t.path}/a/b`, { data: "new", parents: true });
      await t.zk.set(`${t.path}/a`, "new");
      await t.ok(`copy ${t.path}/a ${t.path} --keep-existing`);
      expect([await textOf(t), await textOf(t, "/b")]).toEqual([expect.not.stringContaining("new"), "new"]);
    },
    async "--acl"(t) {
      await t.ok(`copy ${t.path} ${t.path}/a --acl world:anyone:r`);
      expect(await aclOf(t, "/a")).toBe("world:anyone:r");
    },
    "--widen-acls": widens((t) => `copy ${t.path}/open ${t.path}/closed/new`),
    "--dry-run": changesNothing((t) => `copy ${t.path} ${t.path}/copy`),
    "--to-server": (t) => copyThroughRelay(t, ""),
    ...connectionCases(copyThroughRelay, "--to-"),
  },
  move: {
    line: (t) => `move ${t.path} ${t.path}-moved`,
    "--widen-acls": widens((t) => `move ${t.path}/open ${t.path}/closed/new`),
    "--dry-run": changesNothing((t) => `move ${t.path} ${t.path}-moved`),
  },
} satisfies FlagCases;
