import { FourLetterWordRejectedError } from "../commands.ts";
import { isHidden, isServing } from "../health-rules.ts";
import { NoEndpointError } from "../member.ts";
import { hasAdminServer, type ServerDetails } from "./read-server.ts";

/** The advice for members that were not read at all. */
export const NAME_ALL = "Name all of them.";

/** The advice for members that may serve, but cannot be reached under the addresses that the ensemble uses. */
export const NAME_REACHABLE = "Name all members in --server, with addresses that work from here.";

const hasMetrics = ({ numbers }: ServerDetails): boolean => "watch_count" in numbers;

/** The groups of facts, each with the reason why a server lacks it, or false. */
const PARTS: Readonly<Record<string, (server: ServerDetails) => string | false>> = {
  "the metrics": (server) => !hasMetrics(server) && wordReason(server, "mntr"),
  "the membership": (server) =>
    server.role !== "standalone" && server.membership === undefined && wordReason(server, "conf"),
  "the connections": (server) => server.connections === undefined && wordReason(server, "cons"),
  "the heap": (server) => server.environment.size === 0 && wordReason(server, "envi"),
  "most settings": (server) =>
    !hasAdminServer(server) && (adminReason(server) ?? "Use --admin, or examine each zoo.cfg"),
  "the certificates, backups, disks and child lists": (server) => {
    if (server.ownProblems !== undefined) return false;
    if (!hasMetrics(server) && server.version?.includes("menagerie")) return wordReason(server, "mntr");
    if ("container_backlog" in server.numbers) return wordReason(server, "admn");
    return "This release does not report them. Run menagerie doctor on each zoo.cfg";
  },
};

/** What could not be examined, and why. Each entry continues "Not examined:". */
export function* gapsOf(servers: readonly ServerDetails[]): Iterable<string> {
  const serving = servers.filter((server) => isServing(server) && !server.isPending);
  for (const [part, reasonOf] of Object.entries(PARTS)) {
    for (const reason of new Set(serving.map(reasonOf))) {
      const names = serving.filter((server) => reasonOf(server) === reason).map(({ name }) => name);
      if (reason !== false) yield `${part} of ${names.join(", ")}. ${reason}.`;
    }
  }
  for (const { name, isPending } of servers.filter(isServing))
    if (isPending) yield `the settings of ${name}. They are being read.`;
  for (const { name, role, reportedRole, problem, isUnqueried } of servers) {
    if (reportedRole !== undefined) yield `${name}, which serves according to the other members: ${problem}.`;
    else if (isUnqueried) yield `${name}, which may or may not serve: ${problem}.`;
    if (role === "unknown" && problem === undefined) yield `${name}. It has not responded yet.`;
  }
  const hidden = servers.filter((server) => isHidden(server, servers)).map(({ name }) => name);
  if (hidden.length > 0)
    yield `${hidden.join(", ")}, which cannot be reached from here. A quorum serves. ${NAME_REACHABLE}`;
  const count = Math.max(0, ...serving.map(({ membership }) => membership?.servers.length ?? 0));
  if (count > servers.length) yield `${count - servers.length} of the ${count} members. ${NAME_ALL}`;
  else if (servers.length > 0 && servers.every(({ role }) => role === "follower" || role === "observer"))
    yield `the other members. ${NAME_ALL}`;
}

/** The whitelist is blamed only if the server has said so. */
function wordReason(server: ServerDetails, word: string): string {
  const failure = server.wordFailures.get(word);
  if (!(failure instanceof FourLetterWordRejectedError))
    return `The query ${word} failed (${failure?.message ?? "no complete response"}). Try again`;
  const allow = `Add ${word} to 4lw.commands.whitelist`;
  if (word === "conf") return allow;
  const admin = adminReason(server);
  return admin === undefined ? `${allow}, or use --admin` : `${admin}. ${allow}, or check the AdminServer`;
}

function adminReason({ adminFailure }: ServerDetails): string | undefined {
  if (adminFailure === undefined || adminFailure instanceof NoEndpointError) return undefined;
  return `The AdminServer could not be read (${adminFailure.message})`;
}
