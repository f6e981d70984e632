import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { allCheckers } from "../../../../sim/checkers/all-checkers.ts";
import { modeOf } from "../../../../sim/modes/mode.ts";
import { modeCheckers } from "../../../../sim/modes/mode-checkers.ts";

it("every checker receives each kind of observation that its code handles", () => {
  for (const { name, kinds } of [...allCheckers(), ...modeCheckers(modeOf(1, "sasl"))]) {
    const source = readFileSync(new URL(`../../../../sim/checkers/${name}.ts`, import.meta.url), "utf8");
    const handled = [...source.matchAll(/(?:seen\.kind [!=]==|case) "(\w+)"/g)].map(([, kind]) => kind);
    expect(new Set(kinds), name).toEqual(new Set(handled));
  }
});
