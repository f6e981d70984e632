import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type { HttpCaller } from "../dashboard-host.ts";
import type { AdminServices } from "./command.ts";
import { COMMAND_NAMES } from "./command-table.ts";
import { JsonMap, jsonPieces } from "./json.ts";
import { responseBody } from "./response-body.ts";
import { runCommand } from "./run-command.ts";

interface Options extends AdminServices {
  readonly nextTurn: () => Promise<void>;
}

const ANONYMOUS: HttpCaller = { address: "unknown", port: 0, localAddress: "unknown", encryption: undefined };

/** Runs a command for the dashboard, on this server or on another member. See `DashboardHost.command`. */
export async function dashboardCommand(
  options: Options,
  command: string,
  serverId?: number,
): Promise<string> {
  const [name = "", query = ""] = command.split("?");
  if (!COMMAND_NAMES.has(name)) throw new Error(`Unknown command: ${name}`);
  const parameters = new URLSearchParams(query);
  if (serverId !== undefined && serverId !== options.view.configuration().serverId)
    return options.memberCalls.query(serverId, name, parameters);
  const empty = { body: "", stream: Readable.from([]), authorization: null, caller: ANONYMOUS };
  const { fields } = await runCommand(
    { name, method: "GET", parameters: new Map(parameters), isDashboard: true, ...empty },
    options,
  );
  const body = responseBody(jsonPieces(new JsonMap(fields)), options.nextTurn);
  return body instanceof Readable ? text(body) : body.toString();
}
