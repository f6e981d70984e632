import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

test("a command that finds nothing names a member whose history reaches further", async () => {
  const ensemble = await InProcessEnsemble.create(3, {
    forceSnapshotSync: "true",
    "4lw.commands.whitelist": "*",
  });
  onTestFinished(() => ensemble.end());
  const addressOf = (id: number): string => `127.0.0.1:${ensemble.member(id).clientPort}`;
  await ensemble.start(1, 2);
  await ensemble.untilServing();
  await using zk = await connect(addressOf(await ensemble.untilServing()));
  const created = zxidText((await zk.create("/gone")).stat.czxid);
  await zk.delete("/gone");
  for (const path of ["/half/a", "/half/b"]) await zk.createAll(path);
  await zk.delete("/half/a");
  await ensemble.start(3);
  await ensemble.untilServing();

  // The history of member 3 begins in the middle of this deletion, so only its end could be undone.
  await using late = await connect(addressOf(3));
  await late.deleteAll("/half");
  expect(
    await runMenagerie(["undo", "/half", "--yes", "--no-guess", "--server", addressOf(3)]),
  ).toMatchObject({ code: 1, err: expect.stringContaining("were not searched") });

  let further = "";
  for (const line of ["history /gone", `get /gone --at ${created}`, "undo /gone --yes"]) {
    const { err } = await runMenagerie([...line.split(" "), "--server", addressOf(3)]);
    expect(err).toMatch(/The history here reaches back to 0x\w+.*\n.*give --server/);
    further = /give --server (\S+)\./.exec(err)![1]!;
  }
  const { code } = await runMenagerie(["undo", "/gone", "--yes", "--server", further]);
  expect([code, (await runMenagerie(["history", "/never", "--server", further])).err]).toEqual([
    0,
    expect.not.stringContaining("give --server"),
  ]);
});
