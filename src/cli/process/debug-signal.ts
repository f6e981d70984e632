/**
 * Without a listener, Node.js answers SIGUSR1 by opening its debugger, through which every local user can run code.
 * Operators send that signal to make daemons reopen their logs. `--inspect` still opens the debugger.
 */
export function ignoreDebugSignal(): void {
  process.on("SIGUSR1", () => {});
}
