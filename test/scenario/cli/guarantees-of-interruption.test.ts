// What an action reports when it stops midway, checked through every front end that offers it.

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { deleteSubtree } from "../../../src/actions/delete.ts";
import { type MoveProgress, moveSubtree } from "../../../src/actions/move.ts";
import { MENAGERIE_WORDING } from "../../../src/cli/frame/wording.ts";
import { cliErrorOf } from "../../../src/cli/session/failure.ts";
import { RootGuard } from "../../../src/client/bulk/root-guard.ts";
import { Client } from "../../../src/client/client.ts";
import { ConnectionError, OPEN_ACL, parseAcl, type WriteOp } from "../../../src/client/index.ts";
import { MULTI_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { ACL_CHANGES, DELETES, IMPORTS, MOVES, UNDOS } from "../../support/cli/front-ends.ts";
import {
  aclOf,
  anyone,
  at,
  menagerie,
  newTree,
  protect,
  size,
  useFrontEnds,
  zk,
} from "../../support/cli/shared-front-ends.ts";
import { idleClient } from "../../support/clients/idle-client.ts";

useFrontEnds();

/** Lets `event` happen just before the first call of a client's method that `isDue` picks, in whichever front end. */
function interfere(
  method: "multi" | "create" | "setAcl",
  isDue: (first: never) => boolean,
  event: () => Promise<unknown>,
): void {
  const original = Client.prototype[method] as (...args: unknown[]) => Promise<never>;
  const spy = vi.spyOn(Client.prototype, method).mockImplementation(async function (
    this: Client,
    ...args: unknown[]
  ) {
    if (isDue(args[0] as never)) {
      spy.mockRestore();
      await event();
    }
    return original.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());
}

const NO_ANSWER = new ConnectionError("lost", "the connection broke", { outcome: "unknown" });

/** The server applies the first multi that writes `path`, but its reply is lost. */
function loseReplyOfBatch(method: "multi" | typeof MULTI_IF_UNCHANGED, path: string): void {
  const original = Client.prototype[method] as (...args: unknown[]) => Promise<never>;
  const spy = vi.spyOn(Client.prototype, method).mockImplementation(async function (
    this: Client,
    ...args: unknown[]
  ) {
    const results = await original.apply(this, args);
    if (!(args[0] as WriteOp[]).some((write) => write.path === path)) return results;
    spy.mockRestore();
    throw NO_ANSWER;
  });
  onTestFinished(() => spy.mockRestore());
}

const aclsOf = async (root: string) => new Set([await aclOf(root), await aclOf(`${root}/b1/n9`)]);

/** Follows the message's advice to revert, with the identity that may write everywhere. */
async function revertAsAdvised(message: string | undefined, root: string): Promise<void> {
  const args = /undo [^"\n]*\/[\w-]*/.exec(message!)?.[0].split(" ") ?? [
    "undo",
    await firstWriteAfter(message!, root),
    root,
  ];
  expect(await menagerie(...args, "--yes", "--widen-acls", "--auth", "ann:s3cr3t")).toMatchObject({
    code: 0,
  });
}

/** The dashboard's pages know no zxid of their import, and refer to the history. */
async function firstWriteAfter(message: string, root: string): Promise<string> {
  const since = /after (0x[\da-f]+) in the history/.exec(message)![1]!;
  return /"zxid":"(\w+)"/.exec((await menagerie("history", root, "-R", "--from", since, "--json")).out)![1]!;
}

describe("an action that stops midway says what it did, and how to finish or revert it", () => {
  test.each(Object.entries(DELETES))("a delete through the %s", async (_name, remove) => {
    const root = await newTree(110);
    const isLast = (writes: { path: string }[]) => writes.length > 100 && writes.at(-1)!.path === root;
    interfere("multi", isLast, () => protect(root, "crw"));
    // The dashboard's txns take another route.
    const guarded = RootGuard.prototype.delete;
    using _spy = vi.spyOn(RootGuard.prototype, "delete").mockImplementation(async function (
      this: RootGuard,
      paths,
    ) {
      if (paths.at(-1) === root) await protect(root, "crw");
      return guarded.call(this, paths);
    });
    const message = await remove(at, root);
    expect(message).toMatch(/(?<!least )1000 of 1211 znodes of .* were deleted\..* to finish/);
    expect(await size(root)).toBe(211);
    await revertAsAdvised(message, root);
    expect(await size(root)).toBe(1211);
  });

  test.each(Object.entries(IMPORTS))("an import through the %s", async (_name, importAll) => {
    const root = await newTree(1);
    interfere(
      "create",
      (path) => path === `${root}/b0/z`,
      () => protect(`${root}/b0`, "r"),
    );
    const message = await importAll(at, {
      root,
      // Too large for one multi.
      znodes: ["/a", "/b0/z"].map((path) => ({ path, data: "x".repeat(600_000) })),
    });
    expect([message, await size(root)]).toEqual([
      expect.stringMatching(/1 of 2 znodes of .* were written\..* to finish/),
      13,
    ]);
    await revertAsAdvised(message, root);
    expect(await size(root)).toBe(12);
  });

  test.each(Object.entries(ACL_CHANGES))("an ACL change through the %s", async (_name, setAcl) => {
    const root = await newTree(2);
    interfere(
      "setAcl",
      (path) => path === `${root}/b1/n9`,
      () => Promise.reject(NO_ANSWER),
    );
    const message = await setAcl(at, root, "world:anyone:cdra");
    expect(message).toMatch(/At least 22 of 23 znodes of .* were given the new ACL\..* to finish/);
    expect((await aclsOf(root)).size).toBe(2);
    await revertAsAdvised(message, root);
    expect(await aclsOf(root)).toEqual(new Set(["world:anyone:cdrwa"]));
  });

  test("an ACL change of which the server rejects a part", async () => {
    const root = await newTree(2);
    interfere(
      "setAcl",
      (path) => path === `${root}/b1/n9`,
      () => zk.setAcl(`${root}/b1/n9`, OPEN_ACL),
    );
    const message = await ACL_CHANGES.menagerie!(at, root, "world:anyone:cdra");
    expect(message).toMatch(/not changed on 1 of 23 znodes.* to finish/);
    await revertAsAdvised(message, root);
    expect(await aclsOf(root)).toEqual(new Set(["world:anyone:cdrwa"]));
  });

  test.each(Object.entries(MOVES))("a move through the %s", async (_name, move) => {
    const root = await newTree(1);
    interfere(
      "create",
      (path) => path === `${root}-new/b0`,
      () => Promise.reject(NO_ANSWER),
    );
    const message = await move(at, root, `${root}-new`);
    expect(message).toMatch(/1 of 12 znodes of .*-new were written\. Revert it, and then repeat it/);
    await revertAsAdvised(message, `${root}-new`);
    expect([await size(root), await size(`${root}-new`)]).toEqual([12, 0]);
  });

  describe.each(Object.entries(MOVES))(
    "a move through the %s that loses the reply to a batch",
    (_name, move) => {
      test("of copies", async () => {
        const root = await newTree(2);
        loseReplyOfBatch("multi", `${root}-new/b1/n9`);
        const message = await move(at, root, `${root}-new`);
        expect([message, await size(`${root}-new`)]).toEqual([
          expect.stringContaining("At least 3 of 23"),
          23,
        ]);
        await revertAsAdvised(message, `${root}-new`);
        expect([await size(root), await size(`${root}-new`)]).toEqual([23, 0]);
      });

      test("of deletions", async () => {
        const root = await newTree(2);
        loseReplyOfBatch(MULTI_IF_UNCHANGED, `${root}/b1`);
        const message = await move(at, root, `${root}-new`);
        expect([message, await size(root)]).toEqual([expect.stringContaining("At least 20 of 23"), 1]);
        await revertAsAdvised(message, "/");
        expect([await size(root), await size(`${root}-new`)]).toEqual([23, 0]);
      });
    },
  );

  test.each(Object.entries(UNDOS))("an undo through the %s", async (_name, undo) => {
    const root = await newTree(1);
    const from = zxidText(zk.lastZxid);
    for (const name of ["n0", "n1"]) await zk.setAcl(`${root}/b0/${name}`, parseAcl("world:anyone:cdra"));
    let calls = 0;
    interfere(
      "setAcl",
      () => ++calls === 2,
      () => Promise.reject(NO_ANSWER),
    );
    expect(await undo(at, root, { from })).toMatch(/1 of 2 changes.*(again.* to continue|to finish)/);
    expect(await undo(at, root, { from })).toBeUndefined();
    for (const name of ["n0", "n1"]) expect(await aclOf(`${root}/b0/${name}`)).toBe("world:anyone:cdrwa");
  });
});

test.each([
  [1, "Revert it, and then repeat it"],
  [23, "Delete the rest of the source to finish"],
])("a move that stops after %i of 23 copies gives advice that works", async (count, advice) => {
  const root = await newTree(2);
  const controller = new AbortController();
  const onProgress = ({ copied }: MoveProgress) => void (copied === count && controller.abort());
  const options = { signal: controller.signal, dryRun: false, onProgress };
  const error = await moveSubtree(anyone, root, `${root}-new`, options).catch((error) => error);
  const { message } = cliErrorOf(error, MENAGERIE_WORDING)!;
  expect([message, await size(`${root}-new`)]).toEqual([expect.stringContaining(advice), count]);
  expect(message).not.toContain("again");
});

test("a dry run that loses its connection does not claim to have deleted", async () => {
  const lost = Object.assign(new Error("lost"), { outcome: "unknown" });
  const client = {
    chroot: "",
    get: () => zk.get("/missing"),
    exists: async () => null,
    deleteAll: () => Promise.reject(lost),
  };
  const options = { signal: new AbortController().signal, dryRun: true };
  await expect(deleteSubtree(idleClient(client), "/any", options)).rejects.toBe(lost);
});
