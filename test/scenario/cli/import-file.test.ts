import { expect, test } from "vitest";
import { createQuota } from "../../../src/actions/quota.ts";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import type { ProgramContext } from "../../../src/cli/frame/definition.ts";
import { parseAcl } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();

function importPaths(paths: string[], args: string[], context: Partial<ProgramContext> = {}) {
  const znodes = paths.map((path) => ({ path, data: "new" }));
  return runMenagerie(["import", "-", ...args], {
    variables: { MENAGERIE_SERVER: world.server.connectString },
    readInput: async () => Buffer.from(JSON.stringify({ format: "menagerie-znodes/1", root: "/", znodes })),
    ...context,
  });
}

test("a script gets only the summary and the note on versions, and from a dry run the paths too", async () => {
  const root = await world.plant();
  const summary = `to ${root}: 1 created, 0 updated, 0 unchanged, 0 kept\n`;
  const result = (out: string) => ({ code: 0, out, err: `Note: ${VERSIONS_NOTE}.\n` });
  expect(await importPaths(["/a"], [root, "--dry-run"])).toEqual(
    result(`create ${root}/a\nWould import ${summary}`),
  );
  expect(await importPaths(["/a"], [root])).toEqual(result(`Imported ${summary}`));
});

test("a user at a terminal gets the preview and the undo on standard error", async () => {
  const prompt = async () => async () => "";
  expect(await importPaths(["/a"], [await world.plant()], { prompt })).toMatchObject({
    out: expect.stringMatching(/^Imported .*\n$/),
    err: expect.stringMatching(/^create .*\/a\nNote: .*\nTo revert this/),
  });
});

test("pruning keeps a parent that the file only implies", async () => {
  const root = await world.plant("/a", "/old");
  const { code, out } = await importPaths(["/a/b"], [root, "--prune", "--yes"]);
  expect([code, out.match(/^delete .*/gm), await world.size(root)]).toEqual([0, [`delete ${root}/old`], 3]);
});

test.each([
  ["auth::cdrwa", "allows more than the specified ACL"],
  ["auth::cdrwa,world:anyone:r", "allows more than the specified ACL"],
])("--acl %s over an open znode is rejected", async (acl, reason) => {
  const root = await world.plant("/a");
  const { err } = await importPaths(["/a"], [root, "--overwrite", "--acl", acl, "--auth", "ann:s3cr3t"]);
  const { version } = (await world.zk.exists(`${root}/a`))!;
  expect([err, version]).toEqual([expect.stringContaining(reason), 0]);
});

test.each([
  [5, true],
  [-1, false],
])("below a chroot, the hard quota %i causes a warning: %s", async (countHardLimit, warns) => {
  const root = await world.plant("/t");
  await createQuota(world.zk, root, { count: 3, bytes: -1, countHardLimit, byteHardLimit: -1 });
  const { code, err } = await importPaths(["/a"], ["/t", "--server", world.server.connectString + root]);
  expect([code, err.includes(`hard quota of ${root} `)]).toEqual([0, warns]);
});

test.each([
  ["world:anyone:cdrwa", ["", "/a"], /allows more than the specified ACL/],
  [`auth::cdrwa,world:anyone:r,digest:bob:${"A".repeat(27)}=:w`, [""], /allows more than the specified ACL/],
  ["auth::cdrwa", ["/a"], /^Note: The versions .*\n$/],
  ["auth::cdrwa,world:anyone:r", ["", "/a"], /^Note: The versions .*\n$/],
])("with --acl, a root with %s and the paths %j, the warning is %s", async (acl, paths, warning) => {
  const root = await world.plant();
  await world.ann.setAcl(root, parseAcl(acl));
  const args = [root, "--keep-existing", "--acl", "auth::cdrwa,world:anyone:r", "--auth", "ann:s3cr3t"];
  expect(await importPaths(paths, args)).toMatchObject({ code: 0, err: expect.stringMatching(warning) });
});
