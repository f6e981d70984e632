// A znode that is created again starts at version 0, so a version alone cannot tell it from its predecessor.
import { expect, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { SharedValue } from "../../../src/recipes/index.ts";
import { actionWorld, once } from "../../support/clients/action-world.ts";

const world = actionWorld();
const recreate = (path: string, data: string) =>
  world.ann.multi([op.delete(path), op.create(path, { data })]);

test.each(["updateText", "updateJson"] as const)("%s starts again with the new znode", async (method) => {
  const root = await world.plant();
  await world.zk.create(`${root}/value`, { data: '"old"' });
  const meanwhile = once(() => recreate(`${root}/value`, '"new"'));
  const { value } = await world.zk.namespace(root)[method]("/value", async (current: string) => {
    await meanwhile();
    return current.toUpperCase();
  });
  expect(value).toContain("NEW");
  expect(await world.zk.getText(`${root}/value`)).toMatchObject({ value: '"NEW"', stat: { version: 1 } });
});

test("SharedValue.update starts again with the new znode", async () => {
  const path = `${await world.plant()}/value`;
  await world.zk.create(path, { data: "1" });
  const meanwhile = once(() => recreate(path, "100"));
  const validate = async (value: unknown) => {
    await meanwhile();
    return { value: value as number };
  };
  const schema = { "~standard": { version: 1, vendor: "test", validate } } as const;
  const { after } = await new SharedValue<number>(world.zk, path, 0, { schema }).update((value) => value + 1);
  expect(after).toEqual({ value: 101, version: 1 });
});

test("a new ACL is no conflict, and a denied update names its znode", async () => {
  const root = await world.plant();
  const update = async (text: string): Promise<string> => {
    await world.protect(root, "r");
    return `${text}!`;
  };
  await expect(world.zk.updateText(root, update, { attemptsMax: 1 })).rejects.toMatchObject({
    code: "NOAUTH",
    path: root,
    index: undefined,
  });
});

test("an update that is too large names its znode, and does not suggest batches", async () => {
  const root = await world.plant();
  await expect(world.zk.updateText(root, () => "x".repeat(2 ** 20))).rejects.toMatchObject({
    message: expect.stringMatching(`an update of ${root} .*store less in one znode`),
    settingProblem: { code: "REQUEST_TOO_LARGE" },
  });
});
