import { expect, onTestFinished, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

test.each(["ls -R", "tree"])("%s is limited on a terminal, and complete in a pipe", async (command) => {
  const { server, client } = await startWithAdmin();
  const children = Array.from({ length: 1100 }, (_, at) => op.create(`/many/job${at}`));
  await (await client()).multi([op.create("/many"), ...children]);
  const { isTTY } = process.stdout;
  onTestFinished(() => void Object.assign(process.stdout, { isTTY }));
  const run = async (isTerminal: boolean) => {
    process.stdout.isTTY = isTerminal;
    const { out, err } = await runMenagerie([
      ...command.split(" "),
      "/many",
      "--server",
      `127.0.0.1:${server.clientPort}`,
    ]);
    return [out.match(/job/g)?.length, err];
  };
  expect(await run(true)).toEqual([999, expect.stringContaining("more lines are not shown")]);
  expect(await run(false)).toEqual([1100, ""]);
});

test("initialize answers an unknown option without the usage of Apache's script", async () => {
  expect(await runMenagerie(["initialize", "--what"])).toEqual({
    code: 1,
    out: "",
    err: "Unknown option: --what\nSee menagerie initialize --help.\n",
  });
});
