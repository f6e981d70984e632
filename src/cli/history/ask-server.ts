import type { Client } from "../../client/client.ts";
import { askHistory } from "../../client/feed/ask-history.ts";
import type { ShellClient } from "../shell/shell-client.ts";
import { stepProgress } from "../step-progress.ts";
import type { AskPast } from "./past-context.ts";

/**
 * Asks the server that the shell is connected to.
 *
 * @param guarded the same client behind `guardedClient`, which explains a missing connection or a failed login
 */
export function askServer(client: ShellClient, guarded: ShellClient, signal: AbortSignal): AskPast {
  return async function* (question) {
    await guarded.sync("/");
    const bar = await stepProgress();
    bar.update("the server is reading its logs");
    try {
      for await (const line of askHistory(client as Client, question, signal)) {
        bar.end();
        yield line;
      }
    } finally {
      bar.end();
    }
  };
}
