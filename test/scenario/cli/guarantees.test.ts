// What every action guarantees, checked through every front end that offers it.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { IncompleteError } from "../../../src/actions/action-error.ts";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { exportLines } from "../../../src/actions/export/export-file.ts";
import type { SubtreeExport } from "../../../src/actions/export/export-format.ts";
import { applyImport, planImport } from "../../../src/actions/import/import-plan.ts";
import type { ImportTarget } from "../../../src/actions/import/import-target.ts";
import { type MoveProgress, moveSubtree } from "../../../src/actions/move.ts";
import { cliErrorOf } from "../../../src/cli/session/failure.ts";
import { MENAGERIE_WORDING } from "../../../src/cli/znodes/wording.ts";
import { type Client, formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runShell } from "../../support/cli/run-shell.ts";
import { collect, NEVER_ABORTED } from "../../support/clients/action-world.ts";
import { apiClient } from "../../support/clients/api-client.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

let server: Awaited<ReturnType<typeof startWithDashboard>>;
/** Has an identity that the front ends lack. */
let zk: Client;
let anyone: Client;
let dashboard: DashboardCaller;
let roots = 0;
const directory = mkdtempSync(join(tmpdir(), "guarantees-"));

beforeAll(async () => {
  server = await startWithDashboard();
  zk = await server.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  anyone = await server.client();
  dashboard = new DashboardCaller(server.port);
  await dashboard.signIn({ scheme: "none" });
});
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await server[Symbol.asyncDispose]();
});

const menagerie = (...args: string[]) => runMenagerie([...args, "--server", server.address]);
const shell = (...args: string[]) => runShell(server.address, args);
const size = async (path: string) => ((await zk.exists(path)) ? 1 + (await zk.countDescendants(path)) : 0);
const aclOf = async (path: string) => formatAcl((await zk.getAcl(path)).acl);
const protect = (path: string, others: string) =>
  zk.setAcl(path, parseAcl(`auth::cdrwa,world:anyone:${others}`));

/** A new subtree with `branches` branches of 11 znodes. */
async function newTree(branches: number): Promise<string> {
  const root = `/tree${roots++}`;
  const tops = Array.from({ length: branches }, (_, at) => `${root}/b${at}`);
  const paths = tops.flatMap((top) => [top, ...Array.from({ length: 10 }, (_, at) => `${top}/n${at}`)]);
  await zk.multi([root, ...paths].map((path) => op.create(path, { data: path })));
  return root;
}

async function seen(path: string, field: "version" | "aversion" = "version") {
  const stat = (await zk.exists(path))!;
  return { path, czxid: zxidText(stat.czxid), version: stat[field] };
}

async function zxidsOf(path: string): Promise<string[]> {
  const { out } = await menagerie("history", path, "-R", "--json");
  return [
    ...new Set(
      out
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line).zxid as string),
    ),
  ];
}

/** Each of these resolves with whether the front end has reported success. */
const succeeds = (call: Promise<unknown>) =>
  call.then(
    () => true,
    () => false,
  );
const byExit = async (run: Promise<{ code: number; out: string; err: string }>) => {
  const { code, out, err } = await run;
  // Apache's shell has the exit code 0 after these messages.
  return code === 0 && !/Failed to delete|KeeperErrorCode/.test(out + err);
};

const DELETES: Record<string, (path: string) => Promise<boolean>> = {
  library: (path) => succeeds(anyone.deleteAll(path)),
  menagerie: (path) => byExit(menagerie("delete", "-R", path)),
  shell: (path) => byExit(shell("deleteall", path)),
  dashboard: async (path) =>
    succeeds(dashboard.pieces("delete", { ...(await seen(path)), scope: "subtree" })),
  "HTTP API": async (path) =>
    (await apiClient(server.port)(`DELETE /v1/znodes${path}?recursive`)).status === 204,
};

const UNDOS: Record<string, (path: string, zxid?: string) => Promise<boolean>> = {
  menagerie: (path, zxid) => byExit(menagerie("undo", zxid ?? path, "--yes")),
  shell: (path, zxid) => byExit(shell("undo", zxid ?? path, "--yes")),
  async dashboard(path, zxid) {
    const target = { path, scope: "subtree", ...(zxid && { zxid }) };
    const { from, to, fingerprint } = (await dashboard.pieces("restorePlan", target))[0]!;
    return succeeds(dashboard.pieces("restore", { ...target, from, to, fingerprint }));
  },
};

const ACL_CHANGES: Record<string, (path: string, acl: string) => Promise<boolean>> = {
  menagerie: (path, acl) => byExit(menagerie("acl", "set", "-R", path, acl)),
  dashboard: async (path, acl) =>
    succeeds(dashboard.pieces("setAclOfSubtree", { ...(await seen(path, "aversion")), acl: [acl] })),
};

const MOVES: Record<string, (path: string, destination: string) => Promise<boolean>> = {
  menagerie: (path, destination) => byExit(menagerie("move", path, destination)),
  dashboard: async (path, destination) =>
    succeeds(dashboard.pieces("copy", { ...(await seen(path)), destination, mode: "move", run: "write" })),
};

/** One znode through a front end. A write resolves with its error message, or with undefined. */
interface ValueAccess {
  read(path: string): Promise<Buffer>;
  write(path: string, text: string, version: number): Promise<string | undefined>;
}

const errorOf = async (run: ReturnType<typeof shell>) => ((await byExit(run)) ? undefined : (await run).err);

const VALUES: Record<string, ValueAccess> = {
  menagerie: {
    async read(path) {
      const chunks: Uint8Array[] = [];
      const output = { out: (bytes: string | Uint8Array) => chunks.push(Buffer.from(bytes)), err() {} };
      await runMenagerie(["get", path, "--server", server.address], { output });
      return Buffer.concat(chunks);
    },
    write: (path, text, version) => errorOf(menagerie("set", path, text, "--if-version", `${version}`)),
  },
  shell: {
    read: async (path) =>
      Buffer.from((await shell("get", "-b", path)).out.trimEnd().split("\n").at(-1)!, "base64"),
    write: (path, text, version) => errorOf(shell("set", "-v", `${version}`, path, text)),
  },
  dashboard: {
    read: async (path) => Buffer.from((await dashboard.call("znode", { path })).data!, "base64"),
    write: async (path, text, version) =>
      dashboard.call("set", { ...(await seen(path)), version, data: btoa(text) }).then(
        () => undefined,
        (error: Error) => error.message,
      ),
  },
  "HTTP API": {
    read: async (path) =>
      Buffer.from(await (await fetch(`http://127.0.0.1:${server.port}/v1/znodes${path}?raw`)).arrayBuffer()),
    write: async (path, data, version) =>
      (await apiClient(server.port)(`PUT /v1/znodes${path}`, { data, version })).message,
  },
};

const IMPORTS: Record<string, (exported: SubtreeExport) => Promise<boolean>> = {
  menagerie: (exported) => byExit(menagerie("import", fileOf(exported))),
  shell: (exported) => byExit(shell("import", fileOf(exported), exported.root)),
  async dashboard(exported) {
    const target: ImportTarget = {
      inspect: (znodes) => dashboard.call("importInspect", { znodes }),
      trial: (znodes) => dashboard.call("importTrial", { znodes }),
      write: (znodes) => dashboard.call("importWrite", { znodes }),
    };
    const plan = planImport(target, exported, {
      root: exported.root,
      existing: "keep",
      signal: NEVER_ABORTED,
    });
    return succeeds(plan.then((each) => collect(applyImport(target, each, NEVER_ABORTED))));
  },
};

function fileOf(exported: SubtreeExport): string {
  writeFileSync(join(directory, "import.json"), exportLines(exported).join(""));
  return join(directory, "import.json");
}

describe.each(Object.entries(VALUES))("a value through the %s", (_name, { read, write }) => {
  test("keeps every byte", async () => {
    const [path, data] = [await newTree(0), Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))];
    await zk.set(path, data);
    expect(await read(path)).toEqual(data);
  });

  test("is written only at the expected version", async () => {
    const path = await newTree(0);
    expect([await write(path, "stale", 1), await write(path, "new", 0)]).toEqual([
      expect.any(String),
      undefined,
    ]);
    expect(await zk.getText(path)).toMatchObject({ value: "new", stat: { version: 1 } });
  });

  test("that is too large is rejected with the limit", async () => {
    const path = await newTree(0);
    expect(await write(path, "x".repeat(1_100_000), 0)).toMatch(/1,?048,?575/);
    expect(await zk.exists(path)).toMatchObject({ version: 0 });
  });
});

describe.each(Object.entries(IMPORTS))("an import through the %s", (_name, importAll) => {
  test.each([
    ["writes nothing if its last znode may not be created", "r", false, 12],
    ["writes all of it otherwise", "cr", true, 14],
  ])("%s", async (_case, perms, isDone, znodes) => {
    const root = await newTree(1);
    await protect(`${root}/b0/n9`, perms);
    const exported = { root, znodes: ["/a", "/b0/n9/z"].map((path) => ({ path, data: "new" })) };
    expect([await importAll(exported), await size(root)]).toEqual([isDone, znodes]);
  });
});

describe.each(Object.entries(DELETES))("a recursive delete through the %s", (name, remove) => {
  test.each([
    ["a branch that may not be read", "/b0", "cdw"],
    ["a branch whose children may not be deleted", "/b0", "crw"],
    ["a root whose children may not be deleted", "", "crw"],
  ])("deletes nothing if there is %s", async (_case, below, perms) => {
    for (const branches of [2, 100]) {
      const root = await newTree(branches);
      await protect(root + below, perms);
      expect([await remove(root), await size(root)]).toEqual([false, 1 + 11 * branches]);
    }
  });

  test("with a leaf that may not be read deletes all for a program, and nothing for a person", async () => {
    const root = await newTree(2);
    await protect(`${root}/b0/n0`, "cdw");
    const isProgram = name === "library" || name === "HTTP API";
    expect([await remove(root), await size(root)]).toEqual(isProgram ? [true, 0] : [false, 23]);
  });

  test("deletes nothing if the root itself may not be deleted", async () => {
    const root = await newTree(2);
    await protect(root, "crw");
    expect([await remove(`${root}/b0`), await size(root)]).toEqual([false, 23]);
  });

  test.each(["/", "/zookeeper", "/zookeeper/quota"])("deletes nothing below %s", async (path) => {
    await zk.ensurePath("/zookeeper/quota/kept");
    const before = await size("/");
    expect([await remove(path), await size("/")]).toEqual([false, before]);
  });

  test("takes a few txns for a deep chain, and not one for each level", async () => {
    const root = await newTree(0);
    await zk.multi(Array.from({ length: 300 }, (_, at) => op.create(root + "/d".repeat(at + 1))));
    const before = zk.lastZxid;
    expect([await remove(root), await size(root)]).toEqual([true, 0]);
    expect(zk.lastZxid - before).toBeLessThan(20);
  });

  test("is undone as a whole by any of its zxids", async () => {
    const root = await newTree(110);
    expect([await remove(root), await size(root)]).toEqual([true, 0]);
    const [, first, ...later] = await zxidsOf(root);
    expect(later.length).toBeGreaterThan(0);
    expect([await UNDOS.menagerie!(root, first), await size(root)]).toEqual([true, 1211]);
  });
});

describe.each(Object.entries(UNDOS))("an undo through the %s", (_name, undo) => {
  test.each(["path", "zxid"])(
    "restores a subtree that was deleted znode by znode, given its %s",
    async (kind) => {
      const [root, other] = [await newTree(3), await newTree(1)];
      await anyone.delete(`${other}/b0/n0`);
      await anyone.deleteAll(root, {
        batchSize: 1,
        onProgress: () => void zk.set(other, "written meanwhile"),
      });
      const zxid = kind === "zxid" ? (await zxidsOf(root)).at(-1) : undefined;
      expect([await undo(root, zxid), await size(root), await size(other)]).toEqual([true, 34, 11]);
      expect((await zk.getText(other)).value).toBe("written meanwhile");
    },
  );

  test("reverts a whole import, and nothing else that its session or others wrote", async () => {
    const [source, file] = [await newTree(3), join(directory, "export.json")];
    await menagerie("export", source, file);
    expect((await shell("import", file, `${source}/copy`)).code).toBe(0);
    await zk.set(source, "later");
    const zxids = await zxidsOf(`${source}/copy`);
    expect(zxids.length).toBe(34);
    expect([await undo(source, zxids[20]), await size(source)]).toEqual([true, 34]);
    expect((await zk.getText(source)).value).toBe("later");
  });

  test("reverts only one of the creates of an ordinary client", async () => {
    const root = `/tree${roots++}`;
    for (const path of [root, `${root}/a`, `${root}/b`]) await anyone.create(path);
    expect([await undo(root, (await zxidsOf(root))[1]), await size(root)]).toEqual([true, 2]);
  });
});

describe.each(Object.entries(ACL_CHANGES))("a recursive ACL change through the %s", (_name, setAcl) => {
  test.each(["cdrw", "cdw"])("changes nothing if a znode only grants %s", async (perms) => {
    const root = await newTree(2);
    await protect(`${root}/b1/n3`, perms);
    expect([await setAcl(root, "world:anyone:cdra"), await aclOf(root)]).toEqual([
      false,
      "world:anyone:cdrwa",
    ]);
  });

  test("reaches every znode, and is undone as a whole", async () => {
    const root = await newTree(2);
    expect([await setAcl(root, "world:anyone:cdra"), await aclOf(`${root}/b1/n3`)]).toEqual([
      true,
      "world:anyone:cdra",
    ]);
    expect(await UNDOS.menagerie!(root, (await zxidsOf(root)).at(-1))).toBe(true);
    expect([await aclOf(root), await aclOf(`${root}/b0`)]).toEqual([
      "world:anyone:cdrwa",
      "world:anyone:cdrwa",
    ]);
  });
});

describe.each(Object.entries(MOVES))("a move through the %s", (_name, move) => {
  test("copies nothing if an original may not be deleted", async () => {
    const root = await newTree(2);
    await protect(`${root}/b1`, "crwa");
    expect([await move(root, `${root}-new`), await size(root), await size(`${root}-new`)]).toEqual([
      false,
      23,
      0,
    ]);
  });

  test("is undone as a whole", async () => {
    const root = await newTree(2);
    expect([await move(root, `${root}-new`), await size(root), await size(`${root}-new`)]).toEqual([
      true,
      0,
      23,
    ]);
    expect(await UNDOS.menagerie!(root, (await zxidsOf(root)).at(-1))).toBe(true);
    expect([await size(root), await size(`${root}-new`)]).toEqual([23, 0]);
  });
});

test("a delete that stops midway says how far it came, and from which zxid to undo it", async () => {
  const root = await newTree(3);
  const onProgress = (done: number) => void (done === 10 && protect(root, "crw"));
  const options = { signal: new AbortController().signal, batchSize: 10, onProgress };
  const error = await deleteSubtree(anyone, root, options).catch((error) => error);
  expect(error).toBeInstanceOf(IncompleteError);
  expect([error.message, error.cause.code, await size(root)]).toEqual([
    `30 of 34 znodes of ${root} were deleted.`,
    "NOAUTH",
    4,
  ]);
  await menagerie("undo", "--from", error.since, root, "--yes", "--auth", "ann:s3cr3t");
  expect(await size(root)).toBe(34);
});

test.each([
  [1, "Revert it, and then repeat it"],
  [23, "Delete the rest of the source to finish"],
])("a move that stops after %i of 23 copies gives advice that works", async (count, advice) => {
  const [root, controller] = [await newTree(2), new AbortController()];
  const onProgress = ({ copied }: MoveProgress) => void (copied === count && controller.abort());
  const options = { signal: controller.signal, dryRun: false, onProgress };
  const error = await moveSubtree(anyone, root, `${root}-new`, options).catch((error) => error);
  const { message } = cliErrorOf(error, MENAGERIE_WORDING)!;
  expect([message, await size(`${root}-new`)]).toEqual([expect.stringContaining(advice), count]);
  expect(message).not.toContain("again");
});

test("a dry run that loses its connection does not claim to have deleted", async () => {
  const lost = Object.assign(new Error("lost"), { outcome: "unknown" });
  const client = { sync: async () => {}, lastZxid: 1, deleteAll: () => Promise.reject(lost) };
  const options = { signal: new AbortController().signal, dryRun: true };
  await expect(deleteSubtree(client as unknown as Client, "/any", options)).rejects.toBe(lost);
});

test("undo --txn reverts one txn of an operation", async () => {
  const root = await newTree(1);
  await anyone.deleteAll(root, { batchSize: 1 });
  await menagerie("undo", (await zxidsOf(root)).at(-1)!, "--txn", "--yes");
  expect(await size(root)).toBe(1);
});

test("the markers of a restored sequence counter cause no warning in history", async () => {
  const root = await newTree(0);
  for (const _ of [1, 2, 3]) await zk.create(`${root}/n-`, { mode: "persistent-sequential" });
  await zk.delete(`${root}/n-0000000000`);
  await anyone.deleteAll(root);
  expect((await menagerie("undo", root, "--yes")).err).toContain("sequence counter");
  expect((await menagerie("history", root, "-R")).err).not.toContain("left out");
});

test("the dashboard lists the deleted children that are still gone", async () => {
  const root = await newTree(3);
  for (const name of ["b0", "b1", "b2"]) await anyone.deleteAll(`${root}/${name}`);
  await zk.create(`${root}/b1`);
  expect((await dashboard.call("deleted", { path: root })).map(({ path }) => path)).toEqual([
    `${root}/b2`,
    `${root}/b0`,
  ]);
});

test("an import spends no more on a sequence counter than its size allows, and warns instead", async () => {
  const [root, file] = [`/tree${roots++}`, join(directory, "counter.json")];
  const znodes = ["", "/order-0000900000"].map((path) => ({ path, data: null, acl: ["world:anyone:cdrw"] }));
  writeFileSync(file, JSON.stringify({ format: "menagerie-znodes/1", root, znodes }));
  expect(await menagerie("import", file)).toMatchObject({
    code: 0,
    err: expect.stringContaining("could not be raised"),
  });
  expect((await zk.exists(root))!.cversion).toBeLessThan(10);
});
