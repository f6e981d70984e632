import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { type AdminIdentity, fetchCommand, streamCommand } from "../../admin/http/admin-client.ts";
import { adminAccessOf } from "../frame/admin-access.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";

const PROBE_TIMEOUT_MS = 5000;

/** The fields that are read in the response of `transfer_leadership`. */
interface TransferReply {
  readonly outcome?: string;
  readonly leader_id?: number | null;
  readonly message?: string;
  readonly error?: string | null;
}

/** `menagerie leader transfer [ID]`. @throws CliError */
export async function transferLeadership(
  invocation: Invocation<AdminFlags & { readonly json?: boolean }>,
): Promise<number> {
  const { args, flags, variables, output } = invocation;
  const [id] = args;
  if (id !== undefined && !/^\d{1,15}$/.test(id))
    throw new CliError(`The id must be a server id such as 2, not "${id}"`);
  const successor = id === undefined ? undefined : Number(id);
  const { urls, identity } = await adminAccessOf(flags, variables);
  const {
    outcome,
    leader_id: leader,
    message,
  } = await post(await firstServing(urls, identity), identity, successor);
  output.out(`${flags.json ? JSON.stringify({ outcome, leader, message }) : `Done: ${message}.`}\n`);
  if (successor === undefined || leader === successor) return CliExit.ok;
  throw new CliError(`Server ${leader} leads instead of server ${successor}.`, CliExit.failed, "OTHERLEADER");
}

/** The request itself is sent only once, because a second one could move the leadership again. */
async function firstServing(urls: readonly URL[], identity: AdminIdentity): Promise<URL> {
  const problems: string[] = [];
  for (const url of urls) {
    try {
      const answer = await fetchCommand(commandUrl(url, "srvr"), { identity, timeoutMs: PROBE_TIMEOUT_MS });
      const { version = "", error } = JSON.parse(answer.text);
      if (!error && /menagerie/.test(version)) return url;
      problems.push(
        `${url.origin}: ${error || "Apache ZooKeeper cannot hand over. Restart its leader instead."}`,
      );
    } catch (error) {
      problems.push(
        error instanceof SyntaxError ? `${url.origin} is not an AdminServer` : (error as Error).message,
      );
    }
  }
  throw new CliError(problems.join("\n"), CliExit.failed, "UNREACHABLE");
}

async function post(
  url: URL,
  identity: AdminIdentity,
  successor: number | undefined,
): Promise<TransferReply> {
  let reply: TransferReply;
  let status: number | undefined;
  try {
    const body = Readable.from([Buffer.from(JSON.stringify({ server_id: successor }))]);
    const answer = await streamCommand(commandUrl(url, "transfer_leadership"), identity, body);
    const { socket } = answer;
    status = answer.statusCode;
    reply = { ...JSON.parse(await text(answer)) };
    socket.destroy();
  } catch (error) {
    const problem = `${url.origin} gave no result (${(error as Error).message}). Check which server leads now.`;
    throw new CliError(problem, CliExit.failed, "UNKNOWN");
  }
  if (status === 200 && !reply.error) return reply;
  const isDenied = status === 401 || status === 403;
  const advice = isDenied ? " Specify an administrator with --auth." : "";
  const code = isDenied ? "NOAUTH" : reply.outcome?.toUpperCase();
  throw new CliError(`The transfer did not succeed: ${reply.error}.${advice}`, CliExit.failed, code);
}

function commandUrl(commands: URL, name: string): URL {
  return new URL(`${commands.href.replace(/\/+$/, "")}/${name}`);
}
