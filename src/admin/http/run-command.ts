import type { AdminCredential } from "../admin-view.ts";
import { BackupError } from "../backups.ts";
import type { HttpCaller } from "../dashboard-host.ts";
import type { CommandViewer } from "../insights-source.ts";
import { NOT_SERVING } from "../not-serving.ts";
import { passwordLoginOf } from "../password-login.ts";
import type { AdminCommand, AdminServices, CommandInput, CommandResponse } from "./command.ts";
import { ADMIN_COMMANDS, COMMAND_NAMES } from "./command-table.ts";
import { sessionIn } from "./commands/sessions.ts";
import type { JsonValue } from "./json.ts";

/** Those that need authorisation. */
const APACHE_COMMANDS = ["snapshot", "restore", "shed_connections"];

/** One call of an admin command. */
export interface CommandCall extends CommandInput {
  /** The primary name or an alias, as the caller wrote it. */
  readonly name: string;
  readonly method: "GET" | "POST";
  /** The Authorization header, or null if there is none. */
  readonly authorization: string | null;
  /** True if the caller is on this machine, and is neither a browser nor a proxy. */
  readonly isLocalProgram?: boolean;
  /** True for this server's own dashboard, which applies its visitor's permissions to the response. */
  readonly isDashboard?: boolean;
}

/** The complete response: its fields include `command` and `error`. */
export interface CommandOutcome extends CommandResponse {
  readonly status: number;
}

/**
 * Runs an admin command. The checks come in Apache's order: the name, the method, whether the server serves, and the
 * authorisation. A caller's error yields a response. Anything that is thrown is a server error.
 */
export async function runCommand(call: CommandCall, services: AdminServices): Promise<CommandOutcome> {
  const primaryName = COMMAND_NAMES.get(call.name);
  if (primaryName === undefined) return rejected(call.name, 200, `Unknown command: ${call.name}`);
  const command = ADMIN_COMMANDS[primaryName]!;
  if (command.method !== call.method) {
    const error = `Command ${call.name} takes ${command.method} only`;
    return { ...rejected(call.name, 405, error), headers: { Allow: command.method } };
  }
  if (command.needsServer && !services.view.isServing()) {
    // With Apache's status 200, a backup script would keep this error in place of a snapshot.
    return rejected(call.name, command.requires ? 503 : 200, NOT_SERVING);
  }
  const outcome = authorize(call, command, services) ?? (await execute(call, command, primaryName, services));
  if (command.auditedAs !== undefined) {
    const credential = call.authorization === null ? null : credentialOf(call.authorization, call.caller);
    const session = command.auditedAs === "endSession" ? sessionIn(call.parameters) : undefined;
    services.view.audit(command.auditedAs, call.caller, credential, outcome.status === 200, session);
  }
  return outcome;
}

async function execute(
  call: CommandCall,
  command: AdminCommand,
  primaryName: string,
  services: AdminServices,
): Promise<CommandOutcome> {
  try {
    const response = await command.run({ ...services, ...call, viewer: () => viewerOf(call, services) });
    return { ...response, status: response.status ?? 200, fields: completed(response, primaryName) };
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    const { status, message, retryAfterS } = error;
    const headers = retryAfterS === undefined ? {} : { "Retry-After": String(retryAfterS) };
    return { ...rejected(primaryName, status, message), headers };
  }
}

async function viewerOf(
  { authorization, caller, isDashboard }: CommandCall,
  { memberCalls }: AdminServices,
): Promise<CommandViewer> {
  if (isDashboard || (await memberCalls.isFromMember(authorization))) return "member";
  return { caller, credential: authorization === null ? null : credentialOf(authorization, caller) };
}

function authorize(
  { name, authorization: header, caller, isLocalProgram = false }: CommandCall,
  { requires }: AdminCommand,
  { view, backups }: AdminServices,
): CommandOutcome | null {
  if (requires === undefined) return null;
  const authorization = header ?? (isLocalProgram && backups.trustsLocalCallers ? "ip" : null);
  if (authorization === null) return denied(name, 401, "Auth info is missing for the command");
  const credential = credentialOf(authorization, caller);
  if (credential === null) return denied(name, 401, "Not authenticated");
  const result = view.authorize(credential, requires.permissions, requires.path);
  if (result === "unauthenticated") return denied(name, 401, "Not authenticated");
  if (result === "unauthorized") return denied(name, 403, "Not authorized");
  const rejection = backups.rejection(credential, isLocalProgram);
  return rejection === undefined ? null : rejected(name, 403, `Not authorized. ${rejection}`);
}

/**
 * Parses Apache's `<scheme>` or `<scheme> <credential>`, and the logins of the HTTP API. We never ask for `Basic`
 * with `WWW-Authenticate`, because a browser would then also send the password with requests that other sites cause.
 */
function credentialOf(header: string, { address, encryption }: HttpCaller): AdminCredential | null {
  const peer = { remoteHost: address, certificate: encryption?.certificate };
  const login = passwordLoginOf(header);
  if (login !== undefined && login.scheme !== "digest") {
    const scheme = login.scheme === "basic" ? "digest" : "sasl";
    return { scheme, credential: `${login.username}:${login.password}`, login, ...peer };
  }
  const [scheme = "", credential = null, ...more] = header.replace(/ +$/, "").split(" ");
  return more.length > 0 || scheme.toLowerCase() === "basic" ? null : { scheme, credential, ...peer };
}

/** For Apache's commands the body is exactly Apache's, so the next step is only in a header. */
function denied(command: string, status: number, error: string): CommandOutcome {
  // An open ACL of / passes this check, so a caller who is not authorised cannot create the first administrator.
  const hint =
    status === 403
      ? "Only an administrator may do this, and this login is none"
      : "Call as an administrator, as with curl -u USER:PASSWORD, or with a certificate and the header Authorization: x509. If there is none yet, run: menagerie init-admin USER";
  const text = APACHE_COMMANDS.includes(COMMAND_NAMES.get(command)!) ? error : `${error}. ${hint}`;
  return { ...rejected(command, status, text), headers: { Hint: hint } };
}

function rejected(command: string, status: number, error: string): CommandOutcome {
  return { status, fields: Object.entries({ command, error }) };
}

function* completed(response: CommandResponse, primaryName: string): Iterable<readonly [string, JsonValue]> {
  let hasError = false;
  for (const field of response.fields) {
    if (field[0] === "error") hasError = true;
    yield field;
  }
  yield ["command", primaryName];
  if (!hasError) yield ["error", null];
}
