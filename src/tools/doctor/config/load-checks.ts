import type { NoticeCode, ProblemCode } from "../../../config/config-error.ts";
import type { Check, CheckText } from "../../../monitor/health/check.ts";

/** A message of the server's own configuration loader. It already names the line and the value. */
interface Message {
  readonly code?: ProblemCode | NoticeCode | undefined;
  readonly message: string;
}

/** What the loader has said about a file. */
export interface LoadFacts {
  readonly rejections: readonly Message[];
  readonly notices: readonly Message[];
}

/** A check that explains the messages whose code is its id. The last row of a table takes those without a code. */
type Explanation = CheckText & {
  readonly id: ProblemCode | NoticeCode | "config-refused" | "value-not-applied";
};

const REJECTIONS: readonly Explanation[] = [
  {
    id: "myid-missing",
    level: "error",
    when: "A member of an ensemble has no myid file.",
    meaning: "The server does not know which member it is, and does not start.",
    fix: "Check that the data disk is mounted. On a new server, write its id into dataDir/myid.",
  },
  {
    id: "myid-invalid",
    level: "error",
    when: "The myid file holds no number.",
    meaning: "The server does not start. A template that was not filled in is the usual cause.",
    fix: "Write only the N of this server's server.N line into the file.",
  },
  {
    id: "myid-not-listed",
    level: "error",
    when: "No server line has the id in myid.",
    meaning: "The server does not start. It was removed, or it has the data directory of another server.",
    fix: "Correct myid or the server lines. Never give it the id of a server that is running.",
  },
  {
    id: "port-conflict",
    level: "error",
    when: "Two settings of one server name the same port.",
    meaning: "The second listener cannot open, so the server does not start.",
    fix: "Use different ports for clients, the quorum, elections, metrics and the AdminServer.",
  },
  {
    id: "dynamic-file-missing",
    level: "error",
    when: "The file that dynamicConfigFile names does not exist.",
    meaning: "The server does not know its ensemble, and does not start.",
    fix: "Copy the current dynamic file from another member, and keep it on a persistent disk.",
  },
  {
    id: "files-misplaced",
    level: "error",
    when: "Logs lie in the snapshot directory, or snapshots in the log directory.",
    meaning:
      "A directory was changed without moving its files. The server refuses to start without their data.",
    fix: "Stop the server and move the files, or restore the earlier dataDir and dataLogDir.",
  },
  {
    id: "config-refused",
    level: "error",
    when: "The server would refuse a value, a key store, a JAAS file or a directory.",
    meaning: "A server that is running now will not come back after its next restart.",
    fix: "Correct what the message names, and run the doctor again.",
  },
];

/** The membership checks judge the number of voters, and an observer needs no peerType, so those codes have no row. */
const NOTICES: readonly Explanation[] = [
  {
    id: "dynamic-file-empty",
    level: "error",
    when: "The dynamic file lists no server.",
    meaning: "The server starts alone and accepts writes that its ensemble never sees.",
    fix: "Stop the server, and copy the dynamic file from another member.",
  },
  {
    id: "servers-share-address",
    level: "error",
    when: "Two server lines have the same host and port.",
    meaning:
      "One of the two members can never be reached, but it still counts towards the size of the quorum.",
    fix: "Correct the line on every member.",
  },
  {
    id: "single-server-line",
    level: "advice",
    when: "There is exactly one server line.",
    meaning: "The line is ignored. The server runs standalone, and no other server can join it.",
    fix: "Add the other members, or set standaloneEnabled=false to grow the ensemble later.",
  },
  {
    id: "peer-type-mismatch",
    level: "warning",
    when: "peerType says observer, but the server's line does not.",
    meaning: "The line decides, so this server votes and counts towards the quorum.",
    fix: "Add :observer to its line on every member, or remove peerType.",
  },
  {
    id: "key-misspelled",
    level: "warning",
    when: "An unknown key is close to a known one, or has an invisible character.",
    meaning: "The line is ignored, and the option keeps its default.",
    fix: "Correct the key. Keys are case-sensitive, and have no zookeeper. prefix in this file.",
  },
  {
    id: "key-unknown",
    level: "advice",
    when: "A key is not an option of ZooKeeper.",
    meaning: "The line has no effect, unless a Java plugin of an Apache server reads it.",
    fix: "Remove the line if nothing needs it.",
  },
  {
    id: "option-inactive",
    level: "advice",
    when: "An option is set, but the feature that it belongs to is off.",
    meaning: "The line has no effect.",
    fix: "Add the setting that the message names, or remove the line.",
  },
  {
    id: "key-repeated",
    level: "warning",
    when: "A key is set twice with different values.",
    meaning: "Only the last line counts, so a change to the first one does nothing.",
    fix: "Remove one of the lines.",
  },
  {
    id: "comment-in-value",
    level: "warning",
    when: "A comment follows a value on the same line.",
    meaning: "The comment becomes part of the path, password or list.",
    fix: "Move the comment to a line of its own. If the value is a data directory, move its data too.",
  },
  {
    id: "path-relative",
    level: "warning",
    when: "A data directory is a relative path without a leading dot.",
    meaning: "A server that is started from another directory finds no data and starts empty.",
    fix: "Write the absolute path of the directory that holds the data now.",
  },
  {
    id: "path-misread",
    level: "warning",
    when: "A path has quotes, single backslashes, a tilde or a shell variable.",
    meaning: "No shell reads this file, so the server uses another path than the one that was meant.",
    fix: "Write the plain absolute path with forward slashes, and move any data there.",
  },
  {
    id: "auth-provider-unknown",
    level: "warning",
    when: "An authProvider is not one of ZooKeeper's own.",
    meaning: "Clients of its scheme cannot log in to Menagerie, or to an Apache server that lacks the class.",
    fix: "Correct the class name, or move those clients to sasl, x509 or digest.",
  },
  {
    id: "sasl-without-users",
    level: "warning",
    when: "SASL is enabled without a usable source of logins.",
    meaning: "Every SASL login fails.",
    fix: "Name the JAAS file in SERVER_JVMFLAGS, for the doctor too, or set sasl.passwordFile.",
  },
  {
    id: "login-not-required",
    level: "warning",
    when: "requireClientAuthScheme is set, but no option that requires a login.",
    meaning: "No release of ZooKeeper reads that key, so clients without a login are admitted.",
    fix: "Give every client a login, and then set sessionRequireClientSASLAuth=true.",
  },
  {
    id: "value-not-applied",
    level: "warning",
    when: "The server would correct a value or leave it without effect.",
    meaning: "The server behaves differently from what the file says.",
    fix: "Write the value that the message names, or remove the line.",
  },
];

/** The checks of what the loader says about a file. */
export const LOAD_CHECKS = [...checksOf(REJECTIONS, "rejections"), ...checksOf(NOTICES, "notices")];

function checksOf(rows: readonly Explanation[], source: keyof LoadFacts): Check<LoadFacts>[] {
  const fallback = rows.at(-1)!;
  // A notice whose code has no row is left out on purpose, but every rejection must be reported.
  const rowFor = ({ code }: Message): Explanation | undefined =>
    rows.find(({ id }) => id === code) ??
    (code === undefined || source === "rejections" ? fallback : undefined);
  return rows.map((row) => ({
    ...row,
    find: (facts) => facts[source].filter((each) => rowFor(each) === row).map(({ message }) => message),
  }));
}
