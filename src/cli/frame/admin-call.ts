import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { type AdminIdentity, fetchCommand, streamCommand } from "../../admin/http/admin-client.ts";
import type { Variables } from "../installation/script-environment.ts";
import { adminAccessOf, commandUrl } from "./admin-access.ts";
import { CliError, CliExit } from "./cli-error.ts";
import type { AdminFlags } from "./flags.ts";

const PROBE_TIMEOUT_MS = 5000;

/** An admin command that only Menagerie has, and the texts for its failures. */
export interface AdminCall {
  readonly command: string;
  /** Is posted as JSON. Without it, the call is a GET. */
  readonly body?: object;
  /** The subject of "… did not succeed", such as "The transfer". */
  readonly subject: string;
  /** What to do if the server is an Apache ZooKeeper. */
  readonly onApache: string;
  /** What to do if the request was sent and its result is unknown. */
  readonly onUnknown: string;
  /** What a caller who is no administrator can do instead. */
  readonly onDenied?: string;
}

interface AdminResult {
  readonly outcome?: string;
  readonly error?: string | null;
}

/**
 * Sends an admin command to the first Menagerie server that serves, and returns the response. The request is sent only
 * once, because a second one could take effect again.
 * @throws CliError
 */
export async function callAdmin<Result extends object>(
  { flags, variables }: { readonly flags: AdminFlags; readonly variables: Variables },
  call: AdminCall,
): Promise<Result> {
  const { urls, identity } = await adminAccessOf(flags, variables);
  const url = await firstServing(urls, identity, call.onApache);
  let result: Result & AdminResult;
  let status: number | undefined;
  try {
    const body = call.body && Readable.from([Buffer.from(JSON.stringify(call.body))]);
    const response = await streamCommand(commandUrl(url, call.command), identity, body);
    const { socket } = response;
    status = response.statusCode;
    result = { ...JSON.parse(await text(response)) };
    socket.destroy();
  } catch (error) {
    const problem = `${url.origin} gave no result (${(error as Error).message}). ${call.onUnknown}`;
    throw new CliError(problem, CliExit.failed, "UNKNOWN");
  }
  if (status === 200 && !result.error) return result;
  const isDenied = status === 401 || status === 403;
  const advice = isDenied ? ` Specify an administrator with --auth. ${call.onDenied ?? ""}`.trimEnd() : "";
  const code = isDenied ? "NOAUTH" : result.outcome?.toUpperCase();
  throw new CliError(`${call.subject} did not succeed: ${result.error}.${advice}`, CliExit.failed, code);
}

async function firstServing(urls: readonly URL[], identity: AdminIdentity, onApache: string): Promise<URL> {
  const problems: string[] = [];
  for (const url of urls) {
    try {
      const response = await fetchCommand(commandUrl(url, "srvr"), { identity, timeoutMs: PROBE_TIMEOUT_MS });
      const { version = "", error } = JSON.parse(response.text);
      if (!error && /menagerie/.test(version)) return url;
      problems.push(`${url.origin}: ${error || onApache}`);
    } catch (error) {
      problems.push(
        error instanceof SyntaxError ? `${url.origin} is not an AdminServer` : (error as Error).message,
      );
    }
  }
  throw new CliError(problems.join("\n"), CliExit.failed, "UNREACHABLE");
}
