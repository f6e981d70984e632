import { hostname } from "node:os";
import { changePause } from "../../../applications/pause.ts";
import { pauseChangeText } from "../../../applications/wording.ts";
import { wallMs } from "../../../base/real-time.ts";
import type { Identity } from "../../../client/index.ts";
import { proveLogin } from "../../../dashboard/login/digest-proof.ts";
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
  const change = async (context: SessionContext) => {
    const { connection, out } = context;
    const confirmed = action === "pause" ? await confirmedUsers(context, queue) : [];
    const isConfirmed = ({ scheme, user }: Identity) => scheme !== "digest" || confirmed.includes(user);
    const result = await changePause(connection.client, { queue, action, unnamed, isConfirmed });
    out(printable(pauseChangeText(queue, result, wallMs())));
    if (action === "pause") out(printable(commandHint("To resume it", ["apps", "resume", queue], flags)));
    return { queue, ...result };
  };
  return withSession(invocation, change, READER_OPTIONS);
}

/** The session's digest users whose password an ACL confirms. */
async function confirmedUsers({ client, auth = [] }: SessionContext, path: string): Promise<string[]> {
  const users: string[] = [];
  for (const each of auth) {
    const [, user = "", password = ""] = /^([^:]*):(.*)$/s.exec(String(each.auth)) ?? [];
    // Without a second session to compare with, only an ACL that shows its hashes can confirm.
    if ((await proveLogin(client, { user, password, path }, async () => false)) === "right") users.push(user);
  }
  return users;
}
