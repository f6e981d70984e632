import { PageRunner } from "./page-runner.ts";
import { stepsOf } from "./page-steps.ts";
import { stepsToRun } from "./pages.ts";
import { PREREQUISITES } from "./prerequisites.ts";

/** Runs a page's steps in order, in a separate checkout. @throws at the first result that differs from the page. */
export async function runPage(page: string, node: string = process.execPath): Promise<void> {
  const { text = "", hosts = {} } = PREREQUISITES[page] ?? {};
  await using runner = await PageRunner.create(hosts, node);
  await runner.runSteps([...stepsOf(text), ...stepsToRun(page)]);
}
