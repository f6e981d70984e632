/** Rolldown's log handler. By default it only warns of an import that it cannot resolve, which then fails at run time. */
export function rejectUnresolved(level, log, print) {
  print(log.code === "UNRESOLVED_IMPORT" ? "error" : level, log);
}
