import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { PATH_CHARSETS } from "../../../src/core/tree/path-charsets.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { javaCodes } from "./java-codes.mjs";

it("encodes every character that a path may have as Java does", () => {
  const tables = javaCodes(PATH_CHARSETS.map(({ name }) => name));
  for (const [at, charset] of PATH_CHARSETS.entries()) {
    const codes = tables[at]!;
    const wrong = [...codes.keys()].filter((unit) => codes.get(unit) !== charset.codes[unit]);
    expect([codes.size, String.fromCharCode(...wrong)], charset.name).toEqual([56_912, ""]);
  }
});

it.each(["GBK", ...inFullTier("US-ASCII", "ISO-8859-1", "x-EUC-TW")])(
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
