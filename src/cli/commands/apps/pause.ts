import { hostname } from "node:os";
import { changePause } from "../../../applications/pause.ts";
import { pauseChangeText } from "../../../applications/wording.ts";
import { wallMs } from "../../../base/real-time.ts";
import { printable } from "../../../tools/printable.ts";
import { commandHint } from "../../frame/command-hint.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { type SessionContext, withSession } from "../../session/with-session.ts";
import { READER_OPTIONS } from "./list.ts";

/** `menagerie apps pause` and `menagerie apps resume`. */
export function pauseOrResume(
  action: "pause" | "resume",
  invocation: Invocation<SessionFlags>,
): Promise<number> {
  const { args, flags, variables } = invocation;
  const queue = checkPath(args[0]!);
  const user = variables.USER ?? variables.USERNAME;
  const unnamed = `${user ? `${user}@` : ""}${hostname()}`;
  const change = async ({ connection, out }: SessionContext) => {
    const result = await changePause(connection.client, { queue, action, unnamed });
    out(printable(pauseChangeText(queue, result, wallMs())));
    if (action === "pause") out(printable(commandHint("To resume it", ["apps", "resume", queue], flags)));
    return { queue, ...result };
  };
  return withSession(invocation, change, READER_OPTIONS);
}
