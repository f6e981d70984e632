import { readRules } from "../../../actions/rules.ts";
import type { Client } from "../../../client/client.ts";
import { connect } from "../../../client/connect.ts";
import { ZooKeeperError } from "../../../client/errors.ts";
import { EnsembleMembers } from "../../../monitor/ensemble-members.ts";
import { coverageWarning } from "../../../monitor/rule-coverage.ts";
import { membershipIn } from "../../../monitor/server-state.ts";
import { CONFIG_PATH } from "../../../protocol/path.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { connectOptionsOf, requireUsableTls, serverOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { addressesOf } from "../../frame/members.ts";
import { clockWarning } from "../../session/clock-warning.ts";

const TIMEOUT_MS = 15_000;
const MEMBER_TIMEOUT_MS = 5_000;

/** A session on each member that knows rules. Each member has its own counts. */
export interface MemberSessions {
  /** There is at least one. */
  readonly clients: readonly Client[];
  /** A sentence for each member that does not enforce rules, or could not be asked. */
  readonly warnings: readonly string[];
  /** Resolves with a warning if this machine's clock is far from the servers'. */
  clockWarning(): Promise<string | undefined>;
}

/** Runs `work` with sessions on all members that can be found from `--server`. @throws CliError, ActionError */
export async function withMemberSessions(
  { flags, variables }: Invocation<SessionFlags>,
  work: (sessions: MemberSessions) => Promise<number>,
): Promise<number> {
  const servers = serverOf(flags, variables);
  if (/\/./.test(servers)) throw new CliError("Rules name full paths, so --server must have no chroot.");
  const options = connectOptionsOf(flags, variables);
  await requireUsableTls(options);
  const opened: Client[] = [];
  const open = async (address: string, connectDeadlineMs: number): Promise<Client> => {
    const client = await connect(address, { ...options, requestDeadlineMs: TIMEOUT_MS, connectDeadlineMs });
    opened.push(client);
    return client;
  };
  try {
    const named = addressesOf(servers).map((server) => ({ ...server, adminUrl: undefined }));
    const search = { client: options, variables, admin: "none", opensSession: true };
    const addresses = (await new EnsembleMembers(named, search).all()).map(({ address }) => address);
    const config = await (await open(addresses.join(","), TIMEOUT_MS)).get(CONFIG_PATH).catch(asMissing);
    const members = membershipIn(new TextDecoder().decode(config?.data ?? undefined));
    const attempts = await Promise.all(
      addresses.map(async (address) => {
        const client = await open(address, MEMBER_TIMEOUT_MS).catch(asMissing);
        return { address, client, report: client && (await readRules(client)) };
      }),
    );
    const clients = new Map(
      attempts.flatMap(({ client, report }) => (report ? [[report.serverId, client!]] : [])),
    );
    const others = attempts.filter(({ client, report }) => client !== undefined && report === undefined);
    const warnings = others.map(({ address }) => coverageWarning(address));
    if (clients.size === 0)
      throw new CliError(
        [...warnings, "No member that knows rules has answered."].join("\n"),
        CliExit.failed,
        "UNIMPLEMENTED",
      );
    const missing = (members?.servers.length ?? 0) - clients.size - others.length;
    if (missing > 0) {
      const silent = attempts.filter(({ client }) => client === undefined).map(({ address }) => address);
      const which = silent.length > 0 ? `${silent.join(", ")} did not answer` : "name them all in --server";
      warnings.push(
        `${missing} of ${members!.servers.length} members could not be asked (${which}). A Menagerie server ` +
          "enforces the rules whenever it serves, but an Apache one does not.",
      );
    }
    const all = [...clients.values()];
    return await work({ clients: all, warnings, clockWarning: () => clockWarning(all[0]!, options) });
  } finally {
    await Promise.all(opened.map((client) => client.close()));
  }
}

function asMissing(error: unknown): undefined {
  if (error instanceof ZooKeeperError) return undefined;
  throw error;
}
