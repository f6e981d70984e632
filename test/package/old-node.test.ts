import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { describe, expect, inject, test } from "vitest";
import { installNode } from "../../scripts/install-cached.mjs";
import { inFullTier } from "../support/suites/tiers.ts";

const { clone } = inject("place");

describe.each(["21.7.3", ...inFullTier("18.20.8", "22.2.0")])("on Node.js %s", (version) => {
  const message = `Menagerie needs Node.js 20.19 or a later 20, or 22.12 or later. This is v${version}.`;
  const node = (...args: string[]) => spawnSync(installNode(version), args, { cwd: clone, encoding: "utf8" });

  test.each(["dist/bin/menagerie.js", "dist/bin/zk-server.js", "dist/bin/zk-cli.cjs", "scripts/prepare.mjs"])(
    "%s ends with one line",
    (program) => {
      expect(node(join(clone, program))).toMatchObject({ status: 1, stdout: "", stderr: `${message}\n` });
    },
  );

  test.each(["", "/recipes", "/server", "/testing"])(
    "importing menagerie%s fails with that line",
    (entry) => {
      const program = `import("menagerie${entry}").catch((error) => console.log(error.message))`;
      expect(node("-e", program).stdout).toBe(`${message}\n`);
    },
  );
});
