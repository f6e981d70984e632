import { BEFORE } from "./before.ts";
import { stepsOf } from "./page-steps.ts";
import { stepsToFollow } from "./pages.ts";
import { Reader } from "./reader.ts";

/** Runs a page's steps in order, in a separate checkout. @throws at the first result that differs from the page. */
export async function follow(page: string, node: string = process.execPath): Promise<void> {
  const { text = "", hosts = {} } = BEFORE[page] ?? {};
  await using reader = await Reader.create(hosts, node);
  await reader.follow([...stepsOf(text), ...stepsToFollow(page)]);
}
