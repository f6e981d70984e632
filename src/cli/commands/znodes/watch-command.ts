import { ChangeWatch } from "../../../actions/follow/change-watch.ts";
import { CliError } from "../../frame/cli-error.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { checkPath } from "../../frame/path-check.ts";
import { withSession } from "../../session/with-session.ts";
import { showChanges, type WatchViewOptions } from "../../views/changes.ts";
import { exitCodeOfSignal } from "../coordination/supervised-command.ts";
import { withFollowSession } from "./follow-session.ts";

/** `menagerie watch`. */
export function watch(invocation: Invocation<SessionFlags & WatchViewOptions>): Promise<number> {
  const { args, flags, trailing } = invocation;
  const path = checkPath(args[0]!);
  if (trailing.length === 0)
    return withSession(invocation, async (context) => {
      await showChanges(path, flags, context);
      // Otherwise `watch /ready --count 1 && deploy` would deploy after Ctrl-C.
      if (flags.count !== undefined && context.signal.aborted)
        throw new CliError(
          "Interrupted before the expected changes had arrived.",
          exitCodeOfSignal("SIGINT"),
          "ABORTED",
        );
    });
  if (flags.data || flags.count) throw new CliError("--data and --count apply only without a command.");
  return withFollowSession(invocation, ({ client, follow }) => {
    const changes = new ChangeWatch(client, path, flags.recursive ? "persistent-recursive" : "persistent");
    let aversion: number | undefined;
    return follow(changes, async () => {
      // This reports an outage or a denial. The server sends no events for a znode while it may not be read.
      const stat = await client.exists(path).catch((error: unknown) => {
        changes.hasGap = true;
        throw error;
      });
      const hasChanged = changes.hasChanges || stat?.aversion !== aversion;
      aversion = stat?.aversion;
      changes.reset();
      return hasChanged;
    });
  });
}
