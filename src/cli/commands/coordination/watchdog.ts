import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import { hasProcFiles } from "../../../tools/process-tree.ts";

/**
 * Collects the members of the leader's session and their descendants. Each is suspended when it is found, so that it
 * can neither start another process nor orphan its children during the search. The fields are: pid, state, parent,
 * group and session.
 */
const KILL_SESSION = `
found=" " before=
while [ "$found" != "$before" ]; do
  before=$found
  for file in /proc/[0-9]*/stat; do
    read -r line <"$file" || continue
    set -- \${line%% *} \${line##*") "}
    case $found in *" $1 "*) continue ;; esac
    case " $leader$found" in *" $3 "* | *" $5 "*) kill -s STOP "$1"; found="$found$1 " ;; esac
  done
done
kill -s KILL $found`;

/**
 * Starts a shell that kills a command if this process dies, for example by SIGKILL, because its lock then expires. It
 * reads the command's pid from the returned stream, and a second line dismisses it.
 */
export function startWatchdog(): Writable | undefined {
  if (process.platform === "win32") return undefined;
  const script = [
    "read leader && ! read dismissal || exit",
    hasProcFiles() ? KILL_SESSION : "",
    'kill -s KILL -- "-$leader"',
  ].join("\n");
  const shell = spawn("/bin/sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"], detached: true });
  // An image without a shell has no watchdog.
  return shell.on("error", () => {}).stdin.on("error", () => {});
}
