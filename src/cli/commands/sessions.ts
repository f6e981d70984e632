import { oneLineJson } from "../../base/text.ts";
import { type Client, connect } from "../../client/index.ts";
import { readable } from "../../dashboard/tree/reads.ts";
import type { ReadableFilter } from "../../monitor/applications/session-names.ts";
import { hexOf } from "../../monitor/commands.ts";
import { EnsembleMonitor } from "../../monitor/ensemble-monitor.ts";
import { BadInputError } from "../../monitor/health/check.ts";
import { isServing } from "../../monitor/health-rules.ts";
import type { MemberMonitor } from "../../monitor/member-monitor.ts";
import { readConnections } from "../../monitor/sessions/read-sessions.ts";
import { SessionDirectory } from "../../monitor/sessions/session-directory.ts";
import { HIDDEN_PATHS } from "../../monitor/sessions/session-inventory.ts";
import type { SessionDetail, SessionSummary, Wait } from "../../monitor/types.ts";
import { printable } from "../../tools/printable.ts";
import { formatTable } from "../../tools/table.ts";
import { callAdmin } from "../frame/admin-call.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { connectOptionsOf, serverOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { accessEnsemble } from "../frame/members.ts";
import { printResult } from "../print/output.ts";

type SessionsInvocation = Invocation<AdminFlags>;

interface Sources {
  readonly directory: SessionDirectory;
  /** The members that serve. There is at least one. */
  readonly serving: readonly MemberMonitor[];
  readonly isReadable: ReadableFilter;
}

const DEADLINE_MS = 10_000;

/** `menagerie sessions list`. It fails if no member lists its connections. */
export function listSessions(invocation: SessionsInvocation): Promise<number> {
  const { args, flags, output } = invocation;
  return withSources(invocation, async ({ directory, isReadable }) => {
    const { sessions: all, total, notes, isListed } = await directory.list(args[0] ?? "", isReadable);
    // These are the command's own.
    const sessions = all.filter(({ isDashboard }) => !isDashboard);
    if (!isListed) throw new CliError(notes.map(printable).join("\n"), CliExit.failed, "UNAVAILABLE");
    const titles = ["SESSION", "NAME", "CLIENT", "SERVER", "AGE S", "EPHEMERALS", "WATCHES", "STATE"];
    const rows = sessions.map((session) => {
      const { id, name, connection, ephemerals, watches } = session;
      const age = connection && Math.round(connection.connectedMs / 1000);
      const cells = [
        id,
        name,
        connection?.address,
        connection?.member,
        age,
        ephemerals,
        watches,
        stateOf(session),
      ];
      return cells.map((cell) => printable(String(cell ?? "-")));
    });
    const lines = flags.json
      ? sessions.map((session) => oneLineJson(session))
      : formatTable([titles, ...rows]);
    for (const line of lines) output.out(`${line}\n`);
    const cut =
      total > all.length
        ? [`These are ${sessions.length} of ${total} sessions. Add a text to narrow the list.`]
        : [];
    for (const note of [...notes, ...cut]) output.err(`${printable(note)}\n`);
  });
}

/** `menagerie sessions show ID` */
export function showSession(invocation: SessionsInvocation): Promise<number> {
  const id = sessionIdOf(invocation.args[0]!);
  return withSources(invocation, async ({ directory, isReadable }) => {
    const detail = await directory.detail(id, isReadable);
    const { notes } = await directory.list(id, isReadable);
    if (detail === null) {
      const problem = [`No member lists the session ${id}. \`menagerie sessions\` lists the ids.`, ...notes];
      throw new CliError(problem.map(printable).join("\n"), CliExit.failed, "NOSESSION");
    }
    printResult(invocation, detail, detailLines(detail));
    if (notes.includes(HIDDEN_PATHS)) invocation.output.err(`${HIDDEN_PATHS}\n`);
  });
}

/** `menagerie sessions end ID` */
export function endSession(invocation: SessionsInvocation): Promise<number> {
  const { args, flags, variables } = invocation;
  const id = sessionIdOf(args[0]!);
  return withSources(invocation, async ({ serving }) => {
    // A local session is known only to its own server.
    const lists = await Promise.all(serving.map(readConnections));
    const owner = serving.find((_, at) => lists[at]?.some((row) => hexOf(row.session_id) === id));
    const candidates = [...new Set([owner ?? [], serving].flat())].map(({ member }) => member.address);
    const target = flags.admin === undefined ? { ...flags, server: candidates.join(",") } : flags;
    await callAdmin(
      { flags: target, variables },
      {
        command: `end_session?session=${id}`,
        body: {},
        subject: "Ending the session",
        onApache: "Apache ZooKeeper cannot end a session. Stop its client instead.",
        onUnknown: "Check whether the session still exists.",
        onDenied: "If the client is yours, stop its process instead: its session then expires.",
      },
    );
    printResult(invocation, { session: id, ended: true }, [`Ended the session ${id}.`]);
  });
}

async function withSources(
  { flags, variables, output }: SessionsInvocation,
  work: (sources: Sources) => Promise<void>,
): Promise<number> {
  const login = () => connectOptionsOf(flags, variables);
  const search = { opensSession: true, logsIn: true, login, warn: output.err };
  const { ensemble, client: options } = await accessEnsemble(
    serverOf(flags, variables),
    flags,
    variables,
    search,
  ).catch((error) =>
    Promise.reject(
      error instanceof BadInputError
        ? new CliError(error.message, (error.cause as CliError).exitCode)
        : error,
    ),
  );
  const monitor = new EnsembleMonitor({ members: () => ensemble.all() });
  const monitors = await monitor.monitors();
  await Promise.all(monitors.map((each) => each.refresh()));
  const serving = monitors.filter(({ status }) => isServing(status) || status.role === "read-only");
  if (serving.length === 0) {
    await ensemble.close();
    const states = monitors.map(({ status }) =>
      printable(`${status.address}: ${status.problem ?? "no quorum"}`),
    );
    throw new CliError(
      ["No server is serving clients.", ...states].join("\n"),
      CliExit.failed,
      "UNREACHABLE",
    );
  }
  let client: Promise<Client> | undefined;
  const isReadable: ReadableFilter = async (paths) => {
    if (paths.length === 0) return new Set();
    const servers = serving.map(({ member }) => member.address).join(",");
    client ??= connect(servers, {
      ...options,
      connectDeadlineMs: DEADLINE_MS,
      requestDeadlineMs: DEADLINE_MS,
    });
    return readable(await client, paths);
  };
  try {
    await work({ directory: new SessionDirectory(monitor, () => ensemble.ownSessions), serving, isReadable });
    return CliExit.ok;
  } finally {
    await ensemble.close();
    await client?.then(
      (open) => open.close(),
      () => undefined,
    );
  }
}

/** Accepts the decimal ids of the admin commands too. */
function sessionIdOf(text: string): string {
  if (/^(0x[\da-f]{1,16}|\d{1,19})$/i.test(text)) return hexOf(text);
  throw new CliError(`"${printable(text)}" is not a session id. Write it like 0x100000a3c5e0001.`);
}

function stateOf({ isDisconnected, holdsUp, waitsFor, leads, standsBy }: SessionSummary): string | undefined {
  const states = [
    isDisconnected && "disconnected",
    holdsUp > 0 && `blocks ${holdsUp}`,
    waitsFor > 0 && "waits for a lock",
    leads > 0 && "leads",
    standsBy > 0 && "standby",
  ];
  return states.filter(Boolean).join(", ") || undefined;
}

function detailLines({
  summary,
  ephemerals,
  watches,
  waitsFor,
  holdsUp,
  elections,
}: SessionDetail): string[] {
  const { id, name, connection } = summary;
  const paths = (visible: readonly string[], count: number | null): readonly string[] =>
    count !== null && count > visible.length
      ? [...visible, `(${count - visible.length} not shown)`]
      : visible;
  const other = (wait: Wait): string =>
    `${wait.path}: ${[wait.session, wait.address, wait.name].filter(Boolean).join(" ")}`;
  const facts: Record<string, string | readonly string[] | null | undefined> = {
    Session: id,
    Name: name,
    State: stateOf(summary),
    Client: connection?.address,
    Server: connection?.member,
    Connected: connection && `${Math.round(connection.connectedMs / 1000)} s ago`,
    Timeout: connection && `${connection.timeoutMs} ms`,
    Requests: connection && `${connection.packets} received, ${connection.outstanding} queued`,
    Ephemerals: paths(ephemerals, summary.ephemerals),
    Watches: paths(watches, summary.watches),
    "Waits for": waitsFor.map(other),
    Blocks: holdsUp.map(other),
    Elections: elections.map(({ path, isLeader }) => `${path}: ${isLeader ? "leader" : "standby"}`),
  };
  return formatTable(
    Object.entries(facts).flatMap(([title, values]) =>
      [values ?? []].flat().map((value, at) => [at === 0 ? title : "", printable(value)]),
    ),
  );
}
