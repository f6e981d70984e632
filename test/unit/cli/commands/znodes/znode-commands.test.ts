// The commands that read and write znodes, with empty, zero and conflicting values.

import fs from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Secret } from "../../../../../src/base/secret.ts";
import { initAdmin } from "../../../../../src/cli/commands/security/init-admin.ts";
import { parseAcl } from "../../../../../src/client/acl.ts";
import { Client } from "../../../../../src/client/client.ts";
import { OPEN_ACL } from "../../../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../../../src/protocol/children-scan.ts";
import { zxidText } from "../../../../../src/protocol/zxid.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { fakeChildren } from "../../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { actionWorld, once } from "../../../../support/clients/action-world.ts";
import { idleClient } from "../../../../support/clients/idle-client.ts";
import { replace } from "../../../../support/replace.ts";

const world = actionWorld();
/** Two spaces, or one at the end, give an empty argument. */
const run = (line: string, variables = {}) =>
  runMenagerie(line.split(" "), {
    variables: { MENAGERIE_SERVER: world.server.connectString, ...variables },
  });
const textAt = async (path: string) => Buffer.from((await world.zk.get(path)).data!).toString();

test.each([
  ["set /a  --file -", "not both"],
  ["import - --exit-code", "only with --dry-run"],
  ["find / --dry-run", "only with --delete"],
  ["find / --yes", "only with --delete"],
  ["find / --rate 1", "only with --delete"],
  ["export /a --watch", "needs --dir"],
  ["export /a b --dir DIR", "name only the znode"],
  ["export /a --dir DIR -- reload", "needs --watch"],
  ["export /a --dir=DIR -- reload", "needs --watch"],
  ["watch /a --data -- reload", "only without a command"],
  ["watch /a --count 1 -- reload", "only without a command"],
])("%s is rejected", async (line, text) => {
  expect(await run(line.replace("DIR", directoryWith()))).toEqual({
    code: 1,
    out: "",
    err: expect.stringContaining(text),
  });
});

test.each(["set PATH x", "delete PATH", "delete PATH --dry-run", "acl set PATH world:anyone:r"])(
  "%s checks version 0 too",
  async (line) => {
    const root = await world.plant();
    await world.zk.set(root, "");
    await world.zk.setAcl(root, OPEN_ACL);
    expect((await run(`${line.replace("PATH", root)} -v 0`)).err).toContain("is not the expected one");
    expect((await run(`${line.replace("PATH", root)} -v 1`)).code).toBe(0);
  },
);

test.each([
  ["--ttl 1500ms", { mode: "persistent-ttl", ttlMs: 1500, data: null }],
  ["-s --ttl 1.001", { mode: "persistent-sequential-ttl", ttlMs: 1001 }],
  ["-c ", { mode: "container", data: "" }],
])("create %s sends %j, with and without parents", async (flags, options) => {
  for (const [method, command] of [
    ["create", "create"],
    ["createAll", "create -p"],
  ] as const) {
    const create = replace(
      Client.prototype,
      method,
      vi.fn(async (_path: string, _options: object) => ({ path: "/a1" })),
    );
    expect([(await run(`${command} /a ${flags}`)).out, create.mock.calls[0]![1]]).toMatchObject([
      "/a1\n",
      options,
    ]);
  }
});

test("stat --json keeps the zxids and versions apart", async () => {
  const root = await world.plant("/a");
  await world.zk.set(root, "four");
  await world.zk.create(`${root}/b`);
  await world.zk.delete(`${root}/b`);
  const { czxid, mzxid, pzxid } = (await world.zk.exists(root))!;
  expect(JSON.parse((await run(`stat ${root} --json`)).out).stat).toMatchObject({
    czxid: zxidText(czxid),
    mzxid: zxidText(mzxid),
    pzxid: zxidText(pzxid),
    version: 1,
    cversion: 3,
    aversion: 0,
    dataLength: 4,
  });
});

test.each(["ls", "tree -L 1"])("%s begins at the root", async (line) => {
  expect(await run(line)).toEqual(await run(`${line} /`));
});

test.each(["du", "find"])("%s shows the rest, and fails, if a znode cannot be read", async (command) => {
  const root = await world.plant("/closed", "/closed/a", "/open");
  await world.protect(`${root}/closed`, "w");
  expect(await run(`${command} ${root}`)).toEqual({
    code: 1,
    out: expect.stringContaining("open"),
    err: expect.stringContaining(`${root}/closed: not readable`),
  });
});

test("find applies the strictest of repeated ages", async () => {
  expect(
    (await run(`find ${await world.plant()} --older-than 2h --newer-than 3h --newer-than 1h --newer-than 4h`))
      .err,
  ).toContain("Nothing can match");
});

test.each([
  ["a\n", "b\n", 0, "b\n"],
  ["a", "b\n\n", 0, "b\n"],
  ["", "b\n", 0, "b"],
  ["a", "", 0, ""],
  ["a", "b", "SIGKILL", "a"],
])("editing %j to %j, with the editor's end %s, leaves %j", async (before, typed, how, after) => {
  const root = await world.plant();
  await world.zk.set(root, before);
  const { child } = fakeChildren();
  const result = run(`edit ${root}`, { VISUAL: "visual --wait", EDITOR: "editor" });
  const editor = await child();
  const file = editor.command.at(-1)!;
  onTestFinished(() => fs.rmSync(join(file, ".."), { recursive: true, force: true }));
  fs.writeFileSync(file, typed);
  editor.exit(how);
  expect([(await result).code, await textAt(root), fs.existsSync(file), editor.command[2]]).toEqual([
    how ? 1 : 0,
    after,
    how !== 0,
    'visual --wait "$1"',
  ]);
});

test.each<[Record<string, string>, string, number]>([
  [{ a: "/a" }, "", 0],
  [{ a: "new" }, "", 3],
  [{ a: "new" }, " --overwrite", 3],
  [{ c: "" }, "", 3],
  [{ a: "/a" }, " --prune", 3],
])("the dry import of %j%s exits with %i", async (files, flags, code) => {
  expect(
    (
      await run(
        `import ${directoryWith(files)} ${await world.plant("/a", "/b")} --dry-run --exit-code${flags}`,
      )
    ).code,
  ).toBe(code);
});

test.each([
  [5000, " --overwrite", false],
  [10, "", false],
  [10, " --overwrite", true],
])(
  "a file above the limit, for a znode of %i bytes%s, is rejected for its size: %s",
  async (stored, flags, isRejected) => {
    const root = await world.plant("/a");
    await world.zk.set(`${root}/a`, "x".repeat(stored));
    const { err } = await run(`import ${directoryWith({ a: "x".repeat(5000) })} ${root}${flags}`, {
      CLIENT_JVMFLAGS: "-Djute.maxbuffer=4096",
    });
    expect(err.includes("has 5000 bytes, but jute.maxbuffer allows only 4096")).toBe(isRejected);
  },
);

test("a copy to another server prints one JSON result, and obeys --dry-run", async () => {
  const root = await world.plant("/a");
  const { out } = await run(
    `copy ${root} ${root}-copy --to-server ${world.server.connectString} --json --dry-run`,
  );
  expect([JSON.parse(out), await world.size(`${root}-copy`)]).toMatchObject([
    { source: root, created: 2 },
    0,
  ]);
});

test("a move fails if one znode has changed after it was copied", async () => {
  const root = await world.plant();
  const change = once(() => world.zk.set(root, "new"));
  for (const name of ["multi", "delete", MULTI_IF_UNCHANGED] as const) {
    const real = Client.prototype[name];
    replace(Client.prototype, name, async function (this: Client, ...args: unknown[]) {
      if (await world.zk.exists(`${root}-moved`)) await change();
      return Reflect.apply(real, this, args);
    });
  }
  expect(await run(`move ${root} ${root}-moved`)).toMatchObject({
    code: 1,
    err: expect.stringContaining(`1 also remain in ${root}`),
  });
});

test("the first administrator leaves no entry without permissions", async () => {
  const setAcl = vi.fn(async (_path: string, _acl: unknown) => ({}));
  const getAcl = async () => ({
    acl: parseAcl("world:anyone:a,ip:192.0.2.1:a,digest:root:hash:cdrwa"),
    stat: {},
  });
  await initAdmin(idleClient({ addAuth() {}, getAcl, setAcl }), "root", new Secret("s3cr3t"));
  expect(setAcl.mock.lastCall![1]).toEqual(parseAcl("digest:root:hash:cdrwa,ip:192.0.2.1:a"));
});

test("a recursive change of ACLs fails if it loses a permission midway", async () => {
  const root = await world.plant("/a", "/b");
  const { setAcl } = Client.prototype;
  replace(Client.prototype, "setAcl", async function (this: Client, ...args: Parameters<Client["setAcl"]>) {
    if (this !== world.ann && args[0] === `${root}/a`) await world.protect(args[0], "r");
    return setAcl.apply(this, args);
  });
  expect(await run(`acl set -R ${root} world:anyone:ra`)).toMatchObject({
    code: 1,
    err: expect.stringContaining("The ACL was not changed on"),
  });
});

test("--yes does not confirm pruning below an empty folder, even at a terminal", async () => {
  const root = await world.plant("/old", "/f", "/f/a", "/g", "/g/h", "/g/h/i");
  await world.zk.set(`${root}/f`, "");
  const args = [
    "import",
    directoryWith({ f: null, kept: "" }),
    root,
    "--prune",
    "--yes",
    "--server",
    world.server.connectString,
  ];
  expect(await runMenagerie(args, { prompt: async () => async () => "y" })).toMatchObject({
    code: 1,
    err: expect.stringContaining("there is no file in"),
  });
  expect(await world.size(root)).toBe(7);
});

test("init-admin ignores the credentials of the environment", async () => {
  const addAuth = replace(Client.prototype, "addAuth", vi.fn().mockRejectedValue(new RangeError("stop")));
  replace(process, "stdin", { isTTY: false });
  const variables = {
    MENAGERIE_SERVER: world.server.connectString,
    MENAGERIE_AUTH: "invalid",
    MENAGERIE_AUTH_FILE: `${directoryWith()}/missing`,
  };
  await runMenagerie(["init-admin", "root"], {
    variables,
    readInput: async () => Buffer.from("s3cr3t"),
  }).catch(() => {});
  expect(addAuth.mock.calls).toEqual([["digest", "root:s3cr3t"]]);
});

test("a dry deletion accepts version -1, as a real one does", async () => {
  expect(await run(`delete ${await world.plant()} --dry-run -v -1`)).toMatchObject({ code: 0, err: "" });
});
