import type { Variables } from "../installation/script-environment.ts";

/** The environment variable that holds the parent's pid if the server should exit together with its parent. */
export const PARENT_VARIABLE = "MENAGERIE_PARENT_PID";

const CHECK_MS = 1000;

/** Calls `orphaned` once the parent process has exited. Does nothing unless {@link PARENT_VARIABLE} is set. */
export function watchParent(variables: Variables, orphaned: () => void): void {
  const parent = Number(variables[PARENT_VARIABLE]);
  if (!Number.isInteger(parent) || parent <= 0) return;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    orphaned();
  }, CHECK_MS);
  timer.unref();
}
