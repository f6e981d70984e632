// The options and edge values of the shell's commands.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { parseHistoricalArgs } from "../../../../../src/cli/shell/commands/historical.ts";
import { parseEnsembleConfig } from "../../../../../src/client/ensemble-config.ts";
import { AuthFailedError, ClosedError, parseAcl } from "../../../../../src/client/index.ts";
import { shellSession, stubClient } from "../../../../support/cli/shell-session.ts";
import { actionWorld } from "../../../../support/clients/action-world.ts";
import { beforeCall } from "../../../../support/clients/before-call.ts";
import { keeperError } from "../../../../support/clients/replies.ts";
import { temporaryDirectory } from "../../../../support/servers/test-server.ts";

const world = actionWorld();

/** A shell on a new subtree. In lines and in output, /P is its root. */
async function onTree(...paths: string[]) {
  const root = await world.plant(...paths);
  const zk = world.zk.namespace("/");
  const session = shellSession(() => zk);
  const run = async (line: string) =>
    (await session.run(line.replace("/P", root))).map((text) => text.replaceAll(root, "/P"));
  return {
    ...session,
    root,
    zk,
    run,
    json: async (line: string) => JSON.parse((await run(`${line} --json`))[0]!),
  };
}

function fileWith(text: string): string {
  const directory = temporaryDirectory("shell");
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "file"), text);
  return join(directory, "file");
}

const LINEARIZABLE = { linearizable: true };
const watch = expect.any(Function);

test.each<[string, string, unknown[]]>([
  ["get -l -w /a", "get", ["/a", { ...LINEARIZABLE, watch }]],
  ["stat -l /a true", "exists", ["/a", { ...LINEARIZABLE, watch }]],
  ["getAcl -l /a", "getAcl", ["/a", LINEARIZABLE]],
  ["getAllChildrenNumber -l /a", "countDescendants", ["/a", LINEARIZABLE]],
  ["ls -l -R /a", "sync", ["/a"]],
  ["getEphemerals /a", "ephemerals", ["/a"]],
  ["config -w", "config", [{ watch }]],
  ["watch -1 /a", "watch", ["/a", { mode: "persistent" }]],
  ["watch /a", "watch", ["/a", { mode: "persistent-recursive" }]],
  ["addWatch -m persistent /a", "watch", ["/a", { mode: "persistent" }]],
  ["delete -v 0 /a", "delete", ["/a", { version: 0 }]],
  ["delete -- /a -2", "delete", ["/a", { version: -2 }]],
  ["create -t 1099511627775 /a", "create", ["/a", { ttlMs: 2 ** 40 - 1 }]],
  ["delete /a 0", "delete", ["/a", { version: 0 }]],
  ["delete -v -2147483648 /a", "delete", ["/a", { version: -(2 ** 31) }]],
  ["set -v 0 /a x", "set", ["/a", "x", { version: 0 }]],
  ['set /a "" 2147483647', "set", ["/a", "", { version: 2 ** 31 - 1 }]],
  ["set -b /a +/8", "set", ["/a", Uint8Array.of(251, 255), {}]],
  ['create -s -e /a/ ""', "create", ["/a/", { data: "", mode: "ephemeral-sequential" }]],
  ["create -t 1 /a", "create", ["/a", { data: null, mode: "persistent-ttl", ttlMs: 1 }]],
  ["setAcl -v 0 /a ip:::1:rrw,", "setAcl", ["/a", [{ perms: 3, id: { id: "::1" } }], { aversion: 0 }]],
  [
    "reconfig -v +10000001F -add 4=H:1:2 -remove 0",
    "reconfig",
    [{ joining: "4=h:1:2", leaving: "0", fromConfig: 0x1_0000_001f }],
  ],
  ["reconfig -v 0 -members 1=H:1:2", "reconfig", [{ members: "1=h:1:2", fromConfig: 0 }]],
])("%s calls %s with all its options", async (line, method, args) => {
  const call = vi.fn().mockRejectedValue(new ClosedError("closed"));
  await shellSession(() => stubClient({ exists: async () => null, [method]: call })).run(line);
  expect(call.mock.calls).toMatchObject([args]);
});

test("reconfig sends the servers, groups and weights of a file, and config lists the members", async () => {
  const text = "server.1=a:1:2;3\nserver.2=b:1:2:observer\ngroup.1=1\nweight.1=2";
  const config = vi.fn(async () => parseEnsembleConfig(text, (await world.zk.exists("/"))!));
  const { run } = shellSession(() => stubClient({ config, reconfig: config }));
  expect(await run(`reconfig -file "${fileWith(`${text} \nversion=5`)}"`)).toEqual([
    `Committed new configuration:\n${text}`,
  ]);
  expect(config).toHaveBeenCalledWith({ members: text });
  expect(await run("reconfig -s -remove 2")).toContain("dataVersion = 0");
  expect(JSON.parse((await run("config --json"))[0]!).members).toEqual([
    { id: "1", role: "participant", client: "a:3" },
    { id: "2", role: "observer", client: null },
  ]);
});

test.each([
  ["get", "-b --at 1", { base64: true, at: "1" }],
  ["get", "-x -s", { hex: true, stat: true }],
  ["tree", "-L 0", { levels: "0" }],
  ["export", "--at=1", { at: "1" }],
  ["history", "--recursive --last 0 --from 1 --to 2", { recursive: true, last: 0, from: "1", to: "2" }],
  ["undo", "--partial --yes", { partial: true, yes: true }],
  ["undo", "--txn --dry-run --deleted-by 1", { txn: true, dryRun: true, deletedBy: "1" }],
] as const)("the historical %s %s sets only these options", (name, line, expected) => {
  const { options } = parseHistoricalArgs(name, line.split(" "));
  expect(Object.fromEntries(Object.entries(options).filter(([, value]) => value !== false))).toEqual(
    expected,
  );
});

describe.each([
  ["n", "count"],
  ["N", "countHardLimit"],
  ["b", "bytes"],
  ["B", "byteHardLimit"],
])("the quota -%s", (letter, field) => {
  const isCount = field.startsWith("count");

  test("warns only below the usage, and has its own range", async () => {
    const { run, json } = await onTree("/a");
    expect(await run(`setquota -${letter} 2 /P`)).toEqual([]);
    expect(await run(`setquota -${letter} ${isCount ? 1 : 0} /P`)).toEqual([
      expect.stringMatching(/Warning.*:2$/),
    ]);
    for (const value of [0, 2 ** 31])
      expect((await json(`setquota -${letter} ${value} /P`)).limits?.[field]).toBe(
        isCount ? undefined : value,
      );
  });

  test("is deleted without the other limits", async () => {
    const { run, json } = await onTree("/abc");
    for (const each of "nNbB") await run(`setquota -${each} 9 /P`);
    await run(`delquota -${letter} /P`);
    const limits = { count: 9, bytes: 9, countHardLimit: 9, byteHardLimit: 9, [field]: -1 };
    expect(await json("listquota /P")).toEqual({ path: "/P", limits, usage: { count: 2, bytes: 4 } });
  });
});

test.each([
  ["du -L 0 /P", [{ path: "/P", bytes: 12, znodes: 4 }]],
  [
    "du /P",
    [
      { path: "/P", bytes: 12, znodes: 4 },
      { path: "/P/a", bytes: 12, znodes: 3 },
    ],
  ],
  ["find /P -L 0", { path: "/P", paths: ["/P"] }],
  ["find /P -L 2 -data b", { path: "/P", paths: ["/P/a/b"] }],
  ["find /P -name c -data b", { path: "/P", paths: ["/P/a/b/c"] }],
  ["find /P -e -data b", { path: "/P", paths: [] }],
  ["tree -L 0 /P", { name: "/P", omittedChildren: 1, children: [] }],
  ["deleteall /P -b 0", { path: "/P", deleted: 4, failed: 0 }],
])("%s on a chain of znodes", async (line, result) => {
  expect(await (await onTree("/a", "/a/b", "/a/b/c")).json(line)).toEqual(result);
});

test("find skips null data, and find and tree name an unreadable znode", async () => {
  const { root, run, json } = await onTree("/a", "/null");
  await run("create /P/none");
  await world.protect(`${root}/a`, "c");
  expect(await run("find /P -data null")).toEqual(["/P/a: not readable", "/P/null"]);
  expect((await json("tree /P")).children[0]).toEqual({ name: "a", unreadable: true, children: [] });
});

test("diff shows both the data and the ACL of a znode, even if its data is empty", async () => {
  const { run } = await onTree("/a");
  const file = fileWith("");
  for (const line of [`export /P "${file}"`, 'set /P/a ""', "setAcl /P/a world:anyone:r"]) await run(line);
  expect(await run(`diff /P "${file}" -d`)).toEqual([
    "~ /P/a",
    "  < ",
    "  > /a",
    "@ /P/a",
    "  < world:anyone:r",
    "  > world:anyone:cdrwa",
    "2 differences",
  ]);
});

test("setAcl -R checks the version of each znode", async () => {
  const { root, zk, run } = await onTree("/a", "/b");
  await zk.setAcl(`${root}/a`, parseAcl("world:anyone:rraa"));
  expect(await run("setAcl -R -v 0 /P world:anyone:ra")).toEqual([
    "KeeperErrorCode = BadVersion for /P/a",
    "The ACL was not set on /P/a",
  ]);
});

test("deleteall / deletes a chroot entirely or not at all", async () => {
  const root = await world.plant("/a", "/b", "/b/x", "/c");
  await world.protect(`${root}/b`, "r");
  const { run } = shellSession(() => world.zk.namespace(root), true);
  expect(await run("deleteall /")).toEqual([expect.stringContaining("Nothing was deleted")]);
  await world.protect(`${root}/b`, "rd");
  expect(await run("deleteall /")).toEqual(['{"path":"/","deleted":5,"failed":0}']);
  expect(await world.size(root)).toBe(0);
});

test("no advice would store base64 as text", async () => {
  expect(await (await onTree()).run("set -b /P/a eA==")).toEqual(["Node does not exist: /P/a"]);
});

test("redact stops if its server cannot catch up", async () => {
  const { zk, json } = await onTree();
  zk.sync = () => Promise.reject(new ClosedError("closed"));
  expect(await json("redact /P")).toMatchObject({ error: { code: "CONNECTIONLOSS" } });
});

test.each([
  ["ls2 /P true", "Child"],
  ["ls /P true", "Child"],
  ["get -w /P", "Data"],
])("the watch of %s can be removed until it has fired", async (line, kind) => {
  const { root, zk, run } = await onTree();
  await run(line);
  expect((await run("removewatches /P -l")).join()).toContain(`${kind}WatchRemoved`);
  expect(await zk.checkWatches(root)).toBe(false);
  await run(line);
  await zk.delete(root);
  const remove = vi.spyOn(zk, "removeWatches");
  expect((await run("removewatches /P")).join()).toMatch(/NodeDeleted.*No such watcher/);
  expect(remove).not.toHaveBeenCalled();
});

test.each([
  ["du /P", "exists"],
  ["find /P -e", "exists"],
  ["find /P -data a", "get"],
  ["tree -s /P", "exists"],
] as const)("%s continues if a listed znode is deleted", async (line, method) => {
  const { root, zk, run, shell } = await onTree("/a");
  beforeCall(zk, method, `${root}/a`, () => zk.delete(`${root}/a`));
  await run(line);
  expect(shell.exitCode).toBe(0);
});

test.each(["du", "find", "tree", "export", "deleteall"])("Ctrl-C stops %s", async (name) => {
  const { root, shell, printed } = await onTree("/a");
  await shell.line(`${name} ${root}`, AbortSignal.abort());
  expect(printed).toEqual(["Interrupted"]);
});

test.each([
  ["listquota /P", "get"],
  ["setquota -n 5 /P", "set"],
  ["delquota -n /P", "set"],
] as const)("%s reports a denied %s", async (line, method) => {
  const { zk, run, json } = await onTree();
  await run("setquota -n 9 /P");
  vi.spyOn(zk, method).mockRejectedValue(keeperError("NOAUTH"));
  expect(await json(line)).toMatchObject({ error: { code: "NOAUTH" } });
});

test("quotas cannot be nested in either direction", async () => {
  const { run } = await onTree("/a", "/a/b");
  await run("setquota -n 9 /P/a");
  expect(await run("setquota -n 9 /P")).toEqual([expect.stringContaining("has a child")]);
  expect(await run("setquota -n 9 /P/a/b")).toEqual([expect.stringContaining("has a parent")]);
});

test("redact keeps null data", async () => {
  const { run, json } = await onTree();
  await run("create /P/a");
  await run("redact /P/a");
  expect(await json("get /P/a")).toMatchObject({ data: null, stat: { version: 1 } });
});

test("diff compares bytes with another server, and closes that session", async () => {
  const views = [await world.plant(), await world.plant()].map((root) => world.zk.namespace(root));
  for (const [at, view] of views.entries()) await view.create("/a", { data: Uint8Array.of(254 + at) });
  const close = vi.spyOn(views[1]!, "close");
  expect(await shellSession(() => views.shift()!).run("diff /a b:2")).toEqual(["~ /a", "1 difference"]);
  expect(close).toHaveBeenCalledOnce();
});

test.each([
  ["rm -R /P", "Try: help deleteall"],
  ["create /P/a/b/c", "Try: create /P/a, then create /P/a/b"],
  ["set /P to be or to go", 'Try: set /P "to be or to go"'],
  ['set /P/a ""', 'Try: create /P/a ""'],
  ["set /P data -q", "Try: set path data [-s] [-v version] [-b]"],
  ["delete -v=1=2 /P", 'version must be a 32-bit integer, or -1 for any, not "1=2"'],
  ["set -v -sb /P x", "org.apache.commons.cli.MissingArgumentException: Missing argument for option: v"],
  ["delquota -n -n /P", "Quota does not exist for /P"],
])("%s prints %s", async (line, text) => {
  expect(await (await onTree()).run(line)).toContain(text);
});

test("rejections that leave the exit code 0 show in JSON, and no part of a password is printed", async () => {
  const addAuth = () => Promise.reject(new AuthFailedError("no"));
  const sync = () => Promise.reject(keeperError("THROTTLEDOP"));
  const { run } = shellSession(() => stubClient({ addAuth, sync }));
  expect(await run("addauth x y --json")).toEqual(['{"scheme":"x","accepted":false}']);
  expect(await run("sync / --json")).toEqual(['{"path":"/","ok":false,"code":"THROTTLEDOP"}']);
  expect((await run("addauth digest ann:top secret")).join()).not.toContain("secret");
});

test("an import into a path that is also a local file is not taken for swapped arguments", async () => {
  const { run } = await onTree();
  expect((await run(`import "${fileWith("{")}" /`)).join()).not.toContain("Try: import /");
});
