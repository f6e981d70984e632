import type { Difference } from "../difference.ts";

/** The differences in the shell. */
export const SHELL_ROWS: readonly Difference[] = [
  {
    case: "usage text",
    apache: "that of 3.8",
    menagerie: "that of 3.10, followed by Menagerie's own commands; `get` and `set` as in 3.9",
    check: "shell",
  },
  {
    case: "`ls2`, `rmr`",
    apache: "unknown command, exit code 127",
    menagerie: "work, and print the command that replaces them",
    why: "tutorials use them",
    check: "shell",
  },
  {
    case: "`set path data N`, `delete path N`",
    apache: "the version is ignored",
    menagerie: "the version is checked; `set` suggests `-v`",
    why: "the user asked for a version check",
    check: "shell",
  },
  {
    case: "a command fails",
    apache: "prints the error or the usage",
    menagerie:
      'adds a hint where the intent is clear (`Did you mean "ls"?`, `Try: create /a "two words"`), and lists arguments that have no effect (`Ignored: …`)',
    check: "shell",
  },
  {
    case: "an unknown option before the command",
    apache: "is ignored",
    menagerie: "is ignored with a warning; `--server` is a valid option",
    check: "shell",
  },
  {
    case: "`help`",
    apache: "unknown command, exit code 127",
    menagerie: "prints help to stdout, exit code 0",
    check: "shell",
  },
  {
    case: "bad version, base64, `-timeout`, client configuration",
    apache: "a stack trace",
    menagerie: "a one-line error with the same exit code; an interactive session continues",
    check: "shell",
  },
  {
    case: "a wrong value or a misspelt name in the client properties",
    apache: "silently treated as false, or ignored",
    menagerie: "rejected, with file and line",
    why: "a typo must not turn off encryption",
    check: "shell",
  },
  {
    case: "a malformed JAAS file, or a keytab that the KDC rejects",
    apache: "continues without SASL",
    menagerie: "an error",
    why: "SASL is skipped only if no login is available",
    check: "shell",
  },
  {
    case: "lost connection, missing chroot",
    apache: "ConnectionLoss",
    menagerie: "a second line gives the reason",
    check: "shell",
  },
  {
    case: "`deleteall` that could not delete everything",
    apache: "deletes the batches that succeed, and is sometimes silent",
    menagerie: "checks first, deletes nothing, and names the znode",
    check: "shell",
  },
  {
    case: "`setAcl -R`",
    apache: "one txn per znode",
    menagerie: "two more txns, which change nothing and let `undo` revert the whole change",
    check: "shell",
  },
  {
    case: "event lines",
    apache: "3.10: `zxid: -1` where the server sent none",
    menagerie: "the zxid only where there is one",
    check: "shell",
  },
  {
    case: "one-shot commands",
    apache: "leave their session to expire",
    menagerie: "close their session, so ephemerals are deleted immediately",
    check: "shell",
  },
  {
    case: "exit code after `redo`",
    apache: "0",
    menagerie: "that of the repeated line",
    check: "shell",
  },
  {
    case: "`version`",
    apache: "prints Apache's version",
    menagerie: "prints Menagerie's version",
    check: "shell",
  },
  {
    case: "`history /path`",
    apache: "ignores the path",
    menagerie: "lists [the changes of that znode](guides/history.md)",
    why: "without a path it still lists commands",
    check: "shell",
  },
  {
    case: "history",
    apache: "none without JLine",
    menagerie: "saved to a file, except for `addauth` lines",
    check: "shell",
  },
  {
    case: "import of containers and TTL znodes",
    apache: "–",
    menagerie: "they become persistent znodes",
    why: "the protocol does not reveal their type",
    check: "shell",
  },
  {
    case: "key and trust stores",
    apache: "JKS, PKCS#12, PEM, BCFKS",
    menagerie: "all but BCFKS ([0035](internals/decisions/0035-java-key-stores.md))",
    why: "FIPS providers are specific to Java",
    check: "shell",
  },
];
