import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { allCheckers } from "../../../../sim/checkers/all-checkers.ts";
import { modeOf } from "../../../../sim/modes/mode.ts";
import { modeCheckers } from "../../../../sim/modes/mode-checkers.ts";
import { sourceFiles } from "../../../support/repository/source-tree.ts";

it("every checker receives each kind of observation that its code handles", () => {
  const files = sourceFiles("sim/checkers");
  for (const { name, kinds } of [...allCheckers(), ...modeCheckers(modeOf(1, "sasl"))]) {
    const { path } = files.find((file) => file.path.endsWith(`/${name}.ts`))!;
    const source = readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8");
    const handled = [...source.matchAll(/(?:seen\.kind [!=]==|case) "(\w+)"/g)].map(([, kind]) => kind);
    expect(new Set(kinds), name).toEqual(new Set(handled));
  }
});
