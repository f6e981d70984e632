import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { PATH_CHARSETS } from "../../../src/core/tree/path-charsets.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

it("encodes every character that a path may have as Java does", () => {
  const args = [
    "-XX:TieredStopAtLevel=1",
    join(import.meta.dirname, "CharsetCodes.java"),
    ...PATH_CHARSETS.map(({ name }) => name),
  ];
  const lines = execFileSync("java", args, { encoding: "utf8", maxBuffer: 1 << 26 }).split("\n");
  const isAllowed = (unit: number): boolean =>
    (unit >= 0xa0 && unit < 0xd800) || (unit > 0xf8ff && unit < 0xfff0);
  for (const [at, charset] of PATH_CHARSETS.entries()) {
    const codes = lines[at]!.trim().split(" ").map(Number);
    const wrong = [...codes.keys()].filter((unit) => isAllowed(unit) && codes[unit] !== charset.codeOf(unit));
    expect([codes.length, String.fromCharCode(...wrong)], charset.name).toEqual([0x10000, ""]);
  }
});

it.each(["GBK", ...inFullTier("US-ASCII", "ISO-8859-1")])(
  "a directory from Apache in %s is intact for every tool",
  async (charset) => {
    await using server = await startServerProcess("apache-3.10", {
      config: { preAllocSize: 64 },
      systemProperties: { "file.encoding": charset },
    });
    const writeAndBackUp = async (path: string) => {
      {
        await using zk = await connect(server.address);
        await zk.put(path, "x");
      }
      return runMenagerie(["backup", join(server.directory, "backups"), "--data-dir", server.dataDir]);
    };
    expect(await writeAndBackUp("/配置")).toMatchObject({ code: 0, err: "" });
    // Apache writes a snapshot when it starts.
    await server.stop();
    await server.start();
    const increment = { code: 0, err: "", out: expect.stringMatching(/incremental/i) };
    expect(await writeAndBackUp("/café")).toMatchObject(increment);
    await server.stop();
    expect((await runMenagerie(["doctor", server.configFile])).out).not.toMatch(/digest|damaged/);
    const recover = [join(REPOSITORY, "dist/bin/menagerie.js"), "recover", server.configFile];
    expect(execFileSync(process.execPath, recover, { encoding: "utf8" })).toMatch(/damage +none found/);
    server.become("menagerie");
    await server.start();
    expect(await writeAndBackUp("/配置/later")).toMatchObject(increment);
    expect(await server.monitored("zk_digest_mismatches_count")).toBe("0");
  },
);
