import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { KNOWN_BUGS, PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { findDetection, UPDATE_COMMAND, updateSeeds } from "../../sim/bugs/update-seeds.ts";

const SEARCH_TIMEOUT_MS = 900_000;

describe("a checker detects the planted bug", () => {
  it.each(KNOWN_BUGS)("$name", { timeout: SEARCH_TIMEOUT_MS }, async (bug) => {
    const found = await findDetection(bug);
    expect(found).toBeDefined();
    if (found!.seed !== bug.seed)
      console.info(`${bug.name} needed a search, which this saves: ${UPDATE_COMMAND}`);
  });
});

it("the search for a bug that no checker detects ends", async () => {
  expect(
    await findDetection({ ...PLANTED_BUGS.get("ack-before-fsync")!, detectedBy: [] }, 2),
  ).toBeUndefined();
});

it("--update-seeds rewrites a stale seed in the source and the manual, and no other", async () => {
  const root = mkdtempSync(join(tmpdir(), "menagerie-seeds-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const source = join(root, "sim/bugs/of-messages.ts");
  const manual = join(root, "docs/internals/simulation.md");
  cpSync(new URL("../../sim/bugs/of-messages.ts", import.meta.url), source);
  cpSync(new URL("../../docs/internals/simulation.md", import.meta.url), manual);
  const before = [source, manual].map((file) => readFileSync(file, "utf8"));
  const bug = PLANTED_BUGS.get("ack-before-fsync")!;
  writeFileSync(source, before[0]!.replace(/("ack-before-fsync",[^}]*?seed: )\d+/, "$1777"));
  writeFileSync(manual, before[1]!.replace(/^(\| `ack-before-fsync` .*`, )\d+/m, "$1777"));
  // No checker counts in the first run, as if seed 777 did not trigger the bug.
  let runs = 0;
  const stale = {
    ...bug,
    seed: 777,
    get detectedBy() {
      return runs++ === 0 ? [] : bug.detectedBy;
    },
  };
  const lines: string[] = [];

  expect(await updateSeeds([stale, PLANTED_BUGS.get("stale-vote")!], root, (line) => lines.push(line))).toBe(
    0,
  );

  expect(lines).toHaveLength(2);
  expect([source, manual].map((file) => readFileSync(file, "utf8"))).toEqual(before);
});
