import { expect, test } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";

test("a Date that was faked before the package was loaded ends no hold", async () => {
  await using server = await startTestServer();
  const script = `
    let nowMs = 0;
    Date.now = () => nowMs;
    const [{ connect }, { Lock }] = [await import("menagerie"), await import("menagerie/recipes")];
    const zk = await connect(process.argv[1]);
    console.log(await new Lock(zk, "/lock").run((hold) => ((nowMs += 3_600_000), hold.isHeld)));
    await zk.close();`;
  const program = new RunningProgram([
    process.execPath,
    "--input-type=module",
    "-e",
    script,
    server.connectString,
  ]);
  expect([await program.exited, program.output]).toEqual([0, "true\n"]);
});
