import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { PROGRAMS, peers } from "../support/peers.ts";
import { runProgram } from "../support/program.ts";

function compiledC(directory: string): string {
  const { secureC } = peers();
  const program = join(directory, "rejections");
  const flags = ["-DTHREADED", `-I${secureC}/include`, `-I${secureC}/generated`, "-o", program];
  const libraries = [join(secureC, "libzookeeper.a"), "-lssl", "-lcrypto", "-lpthread", "-lm"];
  execFileSync("gcc", [...flags, join(PROGRAMS, "c/rejections.c"), ...libraries]);
  return program;
}

const CLIENTS: Record<string, (directory: string) => string[]> = {
  Curator: () => [
    "java",
    "-XX:TieredStopAtLevel=1",
    "-cp",
    peers().apache39ClassPath,
    join(PROGRAMS, "curator/Rejections.java"),
  ],
  kazoo: () => ["python3", join(PROGRAMS, "python/rejections.py")],
  "the C client": (directory) => [compiledC(directory)],
};

test.each(Object.keys(CLIENTS))(
  "%s gets a final error for an oversize request and a full tree",
  async (name) => {
    const config = { answerOversizeRequests: "true", treeMemoryLimit: "100000" };
    const subject = await startServerProcess("menagerie", { config });
    onTestFinished(() => subject.dispose());
    const command = [...CLIENTS[name]!(subject.dataDir), subject.address];
    const { lines, exitCode, stderr } = await runProgram(command, subject, {
      env: { PYTHONPATH: peers().pythonPath },
    });
    expect(lines, stderr).toEqual(["create -8", "multi -8", "create -100", "multi -100", "small 0"]);
    expect(exitCode).toBe(0);
    await expect
      .poll(() => subject.log().match(/answering with BADARGUMENTS.*\/large/g), { timeout: 20_000 })
      .toHaveLength(2);
  },
);
