import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { EXCEPTIONS, type Exception } from "./exceptions.ts";
import { type Step, stepsOf, withoutComment } from "./page-steps.ts";
import { PREREQUISITES } from "./prerequisites.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** Pages with slow commands. test/package runs them, with the others, on other versions of Node. */
const SLOW = new Set([
  "docs/guides/backup.md",
  "docs/reference/backups.md",
  "docs/internals/benchmarks.md",
  "docs/guides/maintenance.md",
  "docs/guides/recovery.md",
  "docs/guides/security.md",
  "docs/guides/teams.md",
  "docs/guides/upgrading.md",
  "docs/internals/simulation.md",
]);

/** The pages of a checkout, with what their commands need in a test. */
export interface Manual {
  readonly root: string;
  readonly exceptions: readonly Exception[];
  readonly prerequisites: typeof PREREQUISITES;
}

export const MANUAL: Manual = { root: ROOT, exceptions: EXCEPTIONS, prerequisites: PREREQUISITES };

/** The README and the manual, relative to the root of their checkout. */
export function pagesIn(root: string): string[] {
  const names = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" });
  const pages = names
    .filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name.replaceAll("\\", "/")}`);
  return ["README.md", ...pages.sort()];
}

export const PAGES: readonly string[] = pagesIn(ROOT);

export function readPage(page: string, root = ROOT): string {
  return readFileSync(join(root, page), "utf8");
}

/** The pages that have commands. */
export function pagesWithCommands(which: "quick" | "all", root = ROOT): readonly string[] {
  return pagesIn(root)
    .filter((page) => which === "all" || !SLOW.has(page))
    .filter((page) => stepsOf(readPage(page, root)).some(({ kind }) => kind === "command"));
}

/** The steps of a page after those of its prerequisites, with the exceptions applied. */
export function stepsToRun(page: string, { root, exceptions, prerequisites }: Manual): Step[] {
  const steps = stepsOf(readPage(page, root)).flatMap((step): Step[] => {
    if (step.kind === "file") return [step];
    const exception = exceptions.find(
      (row) => row.page === page && row.command === withoutComment(step.command),
    );
    if (exception === undefined) return [step];
    return exception.instead === undefined ? [] : [{ ...step, command: exception.instead }];
  });
  return [...stepsOf(prerequisites[page]?.text ?? ""), ...steps];
}
