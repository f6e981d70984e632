import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { LONGEST } from "../support/suites/longest-first.ts";
import { filesOf, SUITES } from "../support/suites/suites.ts";
import { FULL_TIER_ONLY, isInTier, TIERS } from "../support/suites/tiers.ts";

type SuiteName = keyof typeof SUITES;

const ROOT = join(import.meta.dirname, "../..");
const NAMES = Object.keys(SUITES) as SuiteName[];
/** These need Maven builds of other products, namespaces and a control plane, or Wine. */
const OUTSIDE_CI: readonly SuiteName[] = ["applications", "kubernetes", "windows"];

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
const { STEPS } = await import(join(ROOT, ".ci/steps.mjs"));
const { cpuSecondsIn, timed } = await import(join(ROOT, ".ci/cpu-time.mjs"));
const { jobsOf } = await import(join(ROOT, ".ci/jobs.mjs"));
const { chooseQuickFiles, outgrownFiles, readQuickFiles } = await import(
  join(ROOT, "scripts/quick-files.mjs")
);
const { schedule } = await import(join(ROOT, ".ci/schedule.mjs"));
const { totalsOfStep } = await import(join(ROOT, ".ci/totals.mjs"));

function suitesOf(file: string): SuiteName[] {
  return NAMES.filter((name) => SUITES[name].some((folder) => file.startsWith(`test/${folder}/`)));
}

describe("the suites", () => {
  test("every test file belongs to exactly one suite", () => {
    const files = ["test", "src", "sim", "bench", "reliability", "dashboard-ui", "scripts"]
      .flatMap((folder) =>
        readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" }).map(
          (name) => `${folder}/${name.replaceAll("\\", "/")}`,
        ),
      )
      .filter((file) => /\.(test|spec)\.tsx?$/.test(file));

    expect(files).toContain("test/repo/suites.test.ts");
    expect(files.filter((file) => !file.endsWith(".test.ts") || suitesOf(file).length !== 1)).toEqual([]);
  });

  test.each(NAMES)("%s is run by its npm script, and listed in test/README.md", (name) => {
    const script = `test:${name}`;
    const ownConfig = `test/${name}/vitest.${name}.config.ts`;
    const hasOwnConfig = existsSync(join(ROOT, ownConfig));
    const command = script === "test:interop" ? read("scripts/interop.mjs") : scripts[script];

    expect(read(hasOwnConfig ? ownConfig : "vitest.config.ts")).toContain(`filesOf("${name}"`);
    expect(command).toContain(hasOwnConfig ? ownConfig : `--project ${name}`);
    expect(read("test/README.md")).toContain(`\`${name}\``);
  });

  test("CI runs every suite but those that are documented as outside it", () => {
    const steps = Object.values<{ command: string[]; report?: unknown }>(STEPS);
    const isInCi = (name: SuiteName): boolean =>
      steps.some(({ command, report }) => report !== undefined && command.includes(`test:${name}`));

    expect(NAMES.filter((name) => !isInCi(name))).toEqual(OUTSIDE_CI);
  });

  test("the files that start first exist", () => {
    expect(LONGEST.filter((path) => !existsSync(join(ROOT, "test", path)))).toEqual([]);
  });
});

describe("the tiers", () => {
  test("name existing folders and files, each once", () => {
    const entries = [
      ...FULL_TIER_ONLY,
      ...readQuickFiles().map((file: string) => file.slice("test/".length)),
    ];
    const exists = (path: string): boolean => existsSync(join(ROOT, "test", path));
    expect(entries.filter((entry) => !exists(entry) && !exists(`${entry}.test.ts`))).toEqual([]);
    expect(new Set(entries).size).toBe(entries.length);
  });

  test.each([
    ["scenario/first-run", "quick,ci,full"],
    ["unit/new", "ci,full"],
    ["scenario/new", "ci,full"],
    ["docs/commands/commands", "ci,full"],
    ["docs/commands/quick-pages", "full"],
    ["interop/client-library/apache-3.9", "ci,full"],
  ])("%s runs in %s", (file, tiers) => {
    expect(TIERS.filter((tier) => isInTier(`test/${file}.test.ts`, tier)).join()).toBe(tiers);
  });

  test("choose the quick files by their cost, and report those that have outgrown the list", () => {
    const costs = [
      { path: "test/unit/cheap.test.ts", cpu: 0.1 },
      { path: "test/unit/grown.test.ts", cpu: 9 },
      { path: "test/scenario/first-run.test.ts", cpu: 9 },
      { path: "test/scenario/needs-linux.test.ts", cpu: 0.1 },
    ];
    const paths = costs.map(({ path }) => path);

    expect(paths.filter((path) => chooseQuickFiles(costs).includes(path))).toEqual([paths[0], paths[2]]);
    expect(outgrownFiles(costs, paths.slice(0, 3))).toEqual([costs[1]]);
  });

  test("the full tier excludes no file", () => {
    expect(NAMES.flatMap((name) => filesOf(name, "full").exclude)).toEqual([]);
  });

  test.each(["unit", "integration"] as const)("CI runs each file of %s once", (name) => {
    const quick = filesOf(name, "quick");
    const rest = filesOf(name, "ci", "quick");
    const ci = filesOf(name, "ci");
    const all = filesOf(name, "full", "full").exclude;
    const running = ({ exclude }: typeof ci): string[] => all.filter((file) => !exclude.includes(file));
    expect(running(rest)).not.toEqual([]);
    expect([...running(quick), ...running(rest)].sort()).toEqual(running(ci).sort());
  });
});

test.each([false, true])("GitHub runs every step with the rights that it declares (full: %s)", (isFull) => {
  const jobs: { args: string; options: string }[] = jobsOf(isFull);
  for (const [name, step] of Object.entries<{ isFull?: true; isPrivileged?: true }>(STEPS)) {
    const own = jobs.filter(({ args }) => args.split(" ").includes(name));
    expect(own.length > 0, name).toBe(isFull || !step.isFull);
    if (step.isPrivileged) for (const { options } of own) expect(options, name).toContain("--privileged");
  }
});

describe(".ci/run", () => {
  const steps = { a: {}, b: { after: ["a"] }, c: { after: ["b"] }, d: { needs: ["a"] } };

  async function eventsOf(selected: string[]): Promise<string[]> {
    const events: string[] = [];
    await schedule(steps, selected, async (name: string, failedNeeds: string[]) => {
      events.push(`start ${name}${failedNeeds.map((need) => ` without ${need}`)}`);
      await new Promise((next) => setImmediate(next));
      events.push(`end ${name}`);
      return false;
    });
    return events;
  }

  test("runs independent steps in parallel, and continues after a failure", async () => {
    const events = await eventsOf(["a", "b", "c", "d"]);

    expect(events.slice(0, 4)).toEqual(["start a", "end a", "start b", "start d without a"]);
    expect(events.indexOf("start c")).toBeGreaterThan(events.indexOf("end b"));
  });

  test("keeps the order of selected steps when the step between them is left out", async () => {
    expect(await eventsOf(["c", "a"])).toEqual(["start a", "end a", "start c", "end c"]);
  });

  test("counts a non-zero exit code and a missing report as failures", () => {
    expect(totalsOfStep("lint", 0)).toMatchObject({ passed: 1, failed: 0 });
    expect(totalsOfStep("lint", 1)).toMatchObject({ passed: 0, failed: 1 });
    expect(totalsOfStep("test", 0, join(ROOT, "no-such-report.json"))).toMatchObject({ failed: 1 });
  });

  test("measures the CPU time of a step's processes, and keeps its exit code", () => {
    const file = join(tmpdir(), `menagerie-times-${process.pid}`);
    onTestFinished(() => rmSync(file));
    const spin = "while (process.cpuUsage().user < 100_000); process.exit(7)";
    const [program, ...args] = timed([process.execPath, "-e", spin], file);

    expect(spawnSync(program, args).status).toBe(7);
    expect(cpuSecondsIn(file)).toBeGreaterThanOrEqual(0.1);
  });

  test("rejects an unknown step", () => {
    const { status, stderr } = spawnSync(process.execPath, [join(ROOT, ".ci/main.mjs"), "tset"]);

    expect(status).toBe(2);
    expect(String(stderr)).toContain("tset");
  });
});
