import { expect, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";
import { until } from "../../support/until.ts";

const world = actionWorld();
const menagerie = (line: string, answer = "") =>
  runMenagerie(line.split(" "), {
    variables: { MENAGERIE_SERVER: world.server.connectString },
    prompt: async () => async () => answer,
  });

test.each([
  ["--name order-* --name *-tmp", "/order-1-tmp"],
  ["--data order --data tmp", "/order-1-tmp"],
  ["--larger-than 9 --larger-than 0", "/order-1-tmp"],
  ["--smaller-than 3 --smaller-than 99", "/a"],
  ["--older-than 99d --older-than 0s", ""],
  ["--name b -L 1 -L 2", ""],
])("find %s applies each criterion", async (flags, found) => {
  const root = await world.plant("/order-1-tmp", "/keep-tmp", "/order-2", "/a", "/a/b");
  expect(await menagerie(`find ${root} ${flags}`)).toMatchObject({
    code: 0,
    out: found && `${root}${found}\n`,
  });
});

test.each([
  ["", 2],
  ["n", 2],
  ["yes please", 2],
  ["y", 1],
  [" YES ", 1],
])("the answer %j to the prompt leaves %i znodes", async (answer, left) => {
  const root = await world.plant("/a");
  const { code, err } = await menagerie(`find ${root} --delete`, answer);
  expect([code, await world.size(root), err]).toEqual([
    left - 1,
    left,
    expect.stringContaining("no criterion"),
  ]);
});

test("find shows the cut-off time of an age", async () => {
  const root = await world.plant();
  const beforeMs = Date.now();
  const { code, out, err } = await menagerie(`find ${root} --older-than 6m --json`);
  const { cutoff } = JSON.parse(err);
  expect([code, out]).toEqual([0, ""]);
  expect(Date.parse(cutoff) + 360_000).toBeGreaterThanOrEqual(beforeMs);
  expect(Date.parse(cutoff) + 360_000).toBeLessThanOrEqual(Date.now());
});

test("find counts the parents that it cannot date", async () => {
  const root = await world.plant("/a", "/a/lock", "/b", "/b/lock", "/unused");
  for (const name of ["a", "b"]) await world.zk.delete(`${root}/${name}/lock`);
  const { ctime } = (await world.zk.exists(root))!;
  await until("the znodes have an age", () => Date.now() > ctime, 60_000);
  const { out, err } = await menagerie(`find ${root} --older-than 0s --delete --dry-run`);
  expect([out, err]).toEqual([
    `${root}/unused\nWould delete 1 znode.\n`,
    expect.stringMatching(/2 znodes .* not be dated.* from \//),
  ]);
});

test("the shortened preview of an undo begins with its deletions", async () => {
  const paths = Array.from({ length: 150 }, (_, at) => `/n${at}`);
  const root = await world.plant(...paths);
  await world.zk.multi([...paths.map((path) => op.delete(root + path)), op.create(`${root}/unrelated`)]);
  expect((await menagerie(`undo ${zxidText(world.zk.lastZxid)} ${root}`)).out).toMatch(/^.*unrelated/);
});
