import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect } from "vitest";
import { REPOSITORY } from "../../support/repository/root.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";

const DIRECTORY = join(REPOSITORY, "test/golden/vectors/apache-answers");
const IS_UPDATING = process.env.INTEROP_UPDATE !== undefined;

/**
 * Passes Apache's answer for the current test to `check`, which throws if ours differs. A recording saves starting
 * Apache, but cannot fail a test: if it is missing or differs, `query` gets the live answer. The full tier always does
 * that, and INTEROP_UPDATE=1 also saves the answer. A test calls this once, and must not be concurrent.
 */
export async function compareWithApache<T>(
  query: () => Promise<T>,
  check: (theirs: T) => void,
): Promise<void> {
  const { testPath, currentTestName: name = "" } = expect.getState();
  const file = join(
    DIRECTORY,
    relative(join(REPOSITORY, "test/interop"), testPath!).replace(".test.ts", ".json"),
  );
  const answers: Record<string, T> = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : {};
  if (name in answers && !IS_FULL_TIER && !IS_UPDATING) {
    try {
      return check(answers[name]!);
    } catch {
      console.warn("The recorded answer differs. If this test passes, update it with INTEROP_UPDATE=1.");
    }
  }
  const theirs = await query();
  check(theirs);
  if (!IS_UPDATING) return;
  const lines = Object.entries({ ...answers, [name]: theirs }).map((entry) =>
    entry.map((part) => JSON.stringify(part)).join(": "),
  );
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `{\n${lines.join(",\n")}\n}\n`);
}
