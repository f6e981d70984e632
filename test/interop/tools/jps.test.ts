import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";
import { startServerProcess } from "../../support/servers/server-process.ts";

it.each(["stop", "kill"] as const)("jps lists a server until its %s", async (end) => {
  await using server = await startServerProcess("menagerie");
  const listed = () =>
    execFileSync("jps", ["-mvV"], { encoding: "utf8" })
      .split("\n")
      .filter((line) => line.startsWith(`${server.pid} `));
  expect(listed()).toEqual([`${server.pid} QuorumPeerMain ${server.configFile}`]);
  await server[end]();
  expect(listed()).toEqual([]);
});
