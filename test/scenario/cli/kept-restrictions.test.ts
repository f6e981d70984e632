// What is moved or restored does not become more open than it is.
import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CREATOR_ACL, digestAcl, formatAcl, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { UnrecoverableError, WorkerQueue } from "../../../src/recipes/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";
import { until } from "../../support/until.ts";

const world = actionWorld();
const asAnn = (line: string, ...answers: string[]) =>
  runMenagerie([...line.split(" "), "--server", world.server.connectString, "--auth", "ann:s3cr3t"], {
    prompt: async () => (answers.length > 0 ? async () => answers.shift()! : undefined),
  });
const aclOf = async (path: string): Promise<string> => formatAcl((await world.ann.getAcl(path)).acl);
const ANN = formatAcl(digestAcl("ann", "s3cr3t"));

test("an import refuses to publish a renamed file, and works after the move that it names", async () => {
  const [root, directory] = [await world.plant(), directoryWith({ "db.key": "hunter2" })];
  const line = `import ${directory} ${root} --overwrite --prune --yes`;
  await asAnn(line);
  await world.ann.setAcl(`${root}/db.key`, CREATOR_ACL);
  renameSync(join(directory, "db.key"), join(directory, "new.key"));
  expect(await asAnn(line)).toMatchObject({ code: 1, err: expect.stringContaining("menagerie move") });
  expect((await world.ann.children(root)).children).toEqual(["db.key"]);
  await asAnn(`move ${root}/db.key ${root}/new.key`);
  expect(await asAnn(line)).toMatchObject({ code: 0 });
  expect(await aclOf(`${root}/new.key`)).toBe(ANN);
});

async function queueWithJob(acl: string): Promise<string> {
  const root = await world.plant("/entries");
  await world.ann.create(`${root}/entries/entry-100-`, {
    data: "1",
    mode: "persistent-sequential",
    acl: parseAcl(acl),
  });
  return root;
}

function decline(): never {
  throw new UnrecoverableError("declined");
}

test.each(["cdrwa", "rwa"])(
  "a dead letter, its failure and its retry keep the restriction auth::%s",
  async (perms) => {
    const root = await queueWithJob(`auth::${perms}`);
    const queue = new WorkerQueue(world.ann, root, { onError() {} });
    const worker = queue.work(decline);
    await queue.drained();
    await worker.stop();
    const { id } = (await queue.deadLetters())[0]!;
    for (const path of [id, `${id}/failure`]) expect(await aclOf(`${root}/dead/${path}`)).toBe(ANN);
    expect(await queue.retry(id)).toBe(true);
    const [job] = (await world.ann.children(`${root}/entries`)).children;
    expect(await aclOf(`${root}/entries/${job}`)).toBe(ANN);
  },
);

test("a job stays in its queue if the worker cannot copy its ACL", async () => {
  const root = await queueWithJob("auth::cdrwa,world:anyone:rw");
  const errors: unknown[] = [];
  const queue = new WorkerQueue(world.zk, root, { onError: (error) => void errors.push(error) });
  const worker = queue.work(decline);
  expect(String(await until("an error", () => errors[0], 60_000))).toContain("admin permission");
  await worker.stop();
  expect([await queue.size(), await queue.deadLetters()]).toEqual([1, []]);
});

test("an undo recreates an open znode in a restricted subtree only after a confirmation of that", async () => {
  const root = await world.plant("/old");
  await world.zk.delete(`${root}/old`);
  await world.ann.setAcl(root, CREATOR_ACL);
  const line = `undo ${root}/old`;
  const { out, err } = await asAnn(`${line} --dry-run`);
  expect(out + err).toContain(`${root}/old would be open to more clients than the ancestor ${root}`);
  expect(await asAnn(`${line} --yes`, "y")).toMatchObject({
    code: 1,
    err: expect.stringContaining("--widen-acls"),
  });
  expect(await asAnn(line, "n", "y")).toMatchObject({ code: 1 });
  expect(await world.ann.exists(`${root}/old`)).toBeNull();
  expect(await asAnn(line, "y", "y")).toMatchObject({ code: 0 });
  expect(await aclOf(`${root}/old`)).toBe("world:anyone:cdrwa");
});

test("an undo needs that confirmation to widen an ACL, and none to narrow one", async () => {
  const root = await world.plant();
  const undoLast = (flags: string) => asAnn(`undo ${zxidText(world.ann.lastZxid)} ${flags}`);
  await world.ann.setAcl(root, CREATOR_ACL);
  expect(await undoLast("--yes")).toMatchObject({ code: 1, err: expect.stringContaining("--widen-acls") });
  await world.protect(root, "r");
  expect(await undoLast("--yes")).toMatchObject({ code: 0 });
  expect(await aclOf(root)).toBe(ANN);
});
