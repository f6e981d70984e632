import { describe, expect, test } from "vitest";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import { type Client, op, type WriteOp } from "../../../src/client/index.ts";
import { directoryWith, type Files, replacePauses } from "./directories.ts";
import { runMenagerie } from "./run-menagerie.ts";

/** Declares the tests of an import that depend on the kind of server. */
export function testImportGuarantees(
  server: () => { readonly address: string; readonly zk: Client; readonly hasUndo?: boolean },
): void {
  let roots = 0;

  /** Imports a first version. The returned `sync` calls `meanwhile` at its prompt. */
  async function imported() {
    const { address, zk } = server();
    const root = `/imported-${roots++}`;
    const sync = (files: Files, meanwhile?: () => Promise<unknown>) =>
      runMenagerie(["import", directoryWith(files), root, "--overwrite", "--prune", "--server", address], {
        prompt: async () => () => Promise.resolve(meanwhile?.()).then(() => "y"),
      });
    replacePauses();
    expect((await sync({ a: "1", same: "1", "old/deep/x": "1", "old/y": "1" })).code).toBe(0);
    return { zk, root, sync };
  }

  test("an import writes and prunes in one txn, and a second run fires no watch", async () => {
    const { zk, root, sync } = await imported();
    const files = { a: "2", same: "1", "new/x": "2" };
    const { out } = await sync(files);
    expect(out.replaceAll(root, "")).toMatch(
      /^delete \/old\n(delete .*\n){3}update \/a\ncreate \/new\ncreate \/new\/x\nImported/,
    );
    const [top, a, x, same, old] = await Promise.all(
      ["", "/a", "/new/x", "/same", "/old"].map((path) => zk.exists(root + path)),
    );
    expect([a!.mzxid, x!.czxid, same!.version, old]).toEqual([top!.pzxid, top!.pzxid, 0, null]);
    await using watch = await zk.watch(root, { mode: "persistent-recursive" });
    const events: unknown[] = [];
    watch.on((event) => events.push(event));
    expect((await sync(files)).out).toContain("0 created, 0 updated, 0 deleted");
    await zk.sync(root);
    expect(events).toEqual([]);
  });

  test("a name that looks like a large sequence number causes no write in a second run", async () => {
    const { zk, root, sync } = await imported();
    await sync({ "build-0123456789": "" });
    const before = await zk.exists(root);
    await sync({ "build-0123456789": "" });
    expect(await zk.exists(root)).toEqual(before);
  });

  test("a conflict leaves nothing of an atomic import", async () => {
    const { zk, root, sync } = await imported();
    const { code, err } = await sync({ a: "2", new: "2" }, () => zk.set(`${root}/a`, "theirs"));
    expect([code, err]).toEqual([1, expect.stringContaining(`${root}/a`)]);
    expect((await zk.children(root)).children.sort()).toEqual(["a", "old", "same"]);
  });

  test.each([0, 600_000])(
    "pruning spares ephemerals and a lock in use (files of %i bytes)",
    async (bytes) => {
      const { zk, root, sync } = await imported();
      const path = `${root}/old/deep/x`;
      const data = "x".repeat(bytes);
      await zk.create(`${root}/live`, { mode: "ephemeral" });
      const { code, out, err } = await sync({ a: data, same: data }, () =>
        zk.create(`${path}/holder`, { mode: "ephemeral" }),
      );
      expect([code, out.includes("not atomic")]).toEqual([0, bytes > 0]);
      expect(err).toMatch(/keeps 1 ephemeral.*skipped 3 znodes/s);
      expect([
        await zk.countDescendants(root),
        await zk.exists(`${root}/old/y`),
        (await zk.exists(`${root}/a`))!.dataLength,
      ]).toEqual([7, null, bytes]);
    },
  );

  describe.each([0, 600_000])("an import of files with %i bytes writes nothing if meanwhile", (bytes) => {
    test.each<[string, (root: string) => WriteOp[]]>([
      ["an equal file is changed", (root) => [op.set(`${root}/same`, "theirs")]],
      ["an equal file is deleted", (root) => [op.delete(`${root}/same`)]],
      ["a file is added", (root) => [op.create(`${root}/theirs`, { data: "" })]],
      ["a pruned file is replaced", (root) => [op.delete(`${root}/old/y`), op.create(`${root}/old/y`)]],
    ])("%s", async (_, theirs) => {
      const { zk, root, sync } = await imported();
      const data = "x".repeat(bytes);
      const { code, err } = await sync({ a: data, b: data, same: "1" }, () => zk.multi(theirs(root)));
      expect([code, err]).toEqual([1, expect.stringContaining("Another client has")]);
      expect([await zk.exists(`${root}/b`), await zk.countDescendants(`${root}/old`)]).toEqual([null, 3]);
    });
  });

  test("an undo is advised only where it works", async () => {
    const { sync } = await imported();
    expect((await sync({ a: "2" })).out.includes("undo")).toBe(server().hasUndo === true);
  });

  test.each(["copy", "import"])("%s keeps the counter of a parent without children", async (command) => {
    const { address, zk } = server();
    const root = `/imported-${roots++}`;
    const draw = async (parent: string) =>
      (await zk.create(`${parent}/id-`, { mode: "persistent-sequential" })).path;
    await zk.create(root);
    for (let id = 0; id < 50; id++) await zk.delete(await draw(root));
    const readInput = async () =>
      Buffer.from((await runMenagerie(["export", root, "--server", address])).out);
    const args = [command, command === "copy" ? root : "-", `${root}-new`, "--server", address];
    expect(await runMenagerie(args, { readInput })).toMatchObject({
      code: 0,
      err: `Note: ${VERSIONS_NOTE}.\n`,
    });
    expect(await draw(`${root}-new`)).toBe(`${root}-new/id-0000000050`);
  });
}
