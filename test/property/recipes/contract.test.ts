// Injects each fault at each request of every public call, alone, with a rival and with a twin. The cases are in
// support/recipes/contract/cases. CONTRACT_SHARE=n runs every nth injection.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import * as recipes from "../../../src/recipes/index.ts";
import type { CallCase } from "../../support/recipes/contract/call-case.ts";
import { FAULTS, type FaultName } from "../../support/recipes/contract/faults.ts";
import { CaseRun, COMPANIES, type Injection } from "../../support/recipes/contract/run-case.ts";
import { tablesIn } from "../../support/recipes/load-recipes.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const CASES = await tablesIn<CallCase>("contract/cases", "CASES");
/** The functions and methods that never wait for a server. */
const LOCAL_CALLS = await tablesIn<string[]>("contract/cases", "LOCAL_CALLS");
/** A prime, so that a share still mixes all faults, companies and requests. */
const SHARE = Number(process.env.CONTRACT_SHARE ?? (IS_FULL_TIER ? 1 : 17));

/** The methods of a class and its base class, according to the report of the public types. */
function methodsOf(name: string, report: string): string[] {
  const [, heading, body] = new RegExp(`class ${name}\\b(.*)\\{\\n([^]*?)^\\}`, "m").exec(report) ?? [];
  if (body === undefined) throw new Error(`${name} is not in api/: run npm run api`);
  const own = [...body.matchAll(/(?<!@internal.*\n)^ {4}(?!constructor)(\w+)[(<]/gm)].map(
    ([, method]) => method!,
  );
  return heading!.includes("extends CacheView") ? [...own, "start", "settled", "on", "close"] : own;
}

it("every public call has a case, or never waits for a server", () => {
  const report = readFileSync(join(REPOSITORY, "api/recipes.api.md"), "utf8").replaceAll("\r", "");
  const calls = Object.entries(recipes).flatMap(([name, value]) => {
    if (typeof value !== "function") return [];
    return /^[A-Z]/.test(name) ? methodsOf(name, report).map((method) => `${name}.${method}`) : [name];
  });
  const local = Object.entries(LOCAL_CALLS).flatMap(([name, methods]) =>
    methods.length === 0 ? [name] : methods.map((method) => `${name}.${method}`),
  );
  const listed = new Set([...Object.keys(CASES).map((name) => name.split(":")[0]), ...local]);
  expect([...listed].sort()).toEqual([...new Set(calls)].sort());
});

it.each(Object.entries(CASES))(
  "%s",
  async (name, callCase) => {
    const { violations, requests, canClose } = await new CaseRun(callCase).run();
    expect(violations).toEqual([]);
    expect(requests).toBeGreaterThan(0);
    const faults = (Object.keys(FAULTS) as FaultName[]).filter((fault) => canClose || fault !== "close");
    const injections = Array.from({ length: requests }, (_, at) => at + 1).flatMap((request) =>
      faults.flatMap((fault) => COMPANIES.map((company): Injection => ({ fault, request, company }))),
    );
    const broken: Record<string, string> = {};
    for (const injection of injections.filter((_, at) => (at + name.length) % SHARE === 0))
      for (const violation of (await new CaseRun(callCase, injection).run()).violations)
        broken[violation] = `${broken[violation] ?? ""}${Object.values(injection).join(" ")}; `;
    expect(broken).toEqual({});
  },
  300_000,
);
