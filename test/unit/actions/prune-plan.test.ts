import { expect, test } from "vitest";
import { PostconditionError } from "../../../src/actions/action-error.ts";
import { verifyPruned } from "../../../src/actions/import/prune-plan.ts";
import { actionWorld, NEVER_ABORTED } from "../../support/clients/action-world.ts";

const world = actionWorld();
const verify = (root: string) =>
  verifyPruned(world.zk, { znodes: [{ path: "/kept/deep/file" }] } as never, root, NEVER_ABORTED);

test.each([1, 2, 3])(
  "a pruned subtree may keep %i ancestors of an ephemeral, but no sibling",
  async (count) => {
    const ancestors = ["/a", "/a/b", "/a/b/c"].slice(0, count);
    const root = await world.plant(...ancestors);
    const parent = root + ancestors.at(-1);
    await world.zk.create(`${parent}/lock`, { data: "holder", mode: "ephemeral" });
    await expect(verify(root)).resolves.toBeUndefined();

    await world.zk.create(`${parent}/extra`);
    await expect(verify(root)).rejects.toThrow(new PostconditionError([`${parent}/extra`], "written"));
  },
);

test("a pruned subtree may keep all ancestors of the source's znodes", async () => {
  await expect(verify(await world.plant("/kept", "/kept/deep", "/kept/deep/file"))).resolves.toBeUndefined();
});
