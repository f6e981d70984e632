import { PageRunner } from "./page-runner.ts";
import { MANUAL, stepsToRun } from "./pages.ts";

/** Runs a page's steps in order, in a separate checkout. @throws at the first result that differs from the page. */
export async function runPage(page: string, node: string = process.execPath, manual = MANUAL): Promise<void> {
  await using runner = await PageRunner.create(manual.prerequisites[page]?.hosts ?? {}, node);
  await runner.runSteps(stepsToRun(page, manual));
}
