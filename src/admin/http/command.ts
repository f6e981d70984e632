import type { AdminView } from "../admin-view.ts";
import type { AuditOperation } from "../audit-log.ts";
import type { Backups } from "../backups.ts";
import type { HttpCaller } from "../dashboard-host.ts";
import type { CommandViewer, Insights } from "../insights-source.ts";
import type { JsonValue } from "./json.ts";
import type { MemberCalls } from "./member-calls.ts";

/** The server, as commands see it. */
export interface AdminServices {
  readonly view: AdminView;
  readonly insights: Insights;
  readonly backups: Backups;
  readonly memberCalls: MemberCalls;
}

/** Everything that a command is given. */
export type CommandRequest = AdminServices &
  CommandInput & {
    /** Identifies the caller, for a command that anybody may run but whose response depends on the caller. */
    viewer(): Promise<CommandViewer>;
  };

/** What the caller has sent. */
export interface CommandInput {
  readonly caller: HttpCaller;
  /** Query parameters, the first value of each. */
  readonly parameters: ReadonlyMap<string, string>;
  /** Body of a POST as text; empty for GET. */
  readonly body: string;
  /** The unread body, for a command with `takesStream`. */
  readonly stream: AsyncIterable<Uint8Array>;
}

/** The response of a command. The fields `command` and, if it is missing, `error` are appended to it. */
export interface CommandResponse {
  /** The default is 200, even with an error, because Apache reports most errors in the body only. */
  readonly status?: number;
  readonly fields: Iterable<readonly [key: string, value: JsonValue]>;
  readonly headers?: Readonly<Record<string, string>>;
  /** A file that is sent instead of the fields. */
  readonly file?: { readonly bytes?: number; read(): AsyncIterable<Uint8Array> };
}

/**
 * Permissions that the caller needs on a znode. They must be granted to it by name, because any password satisfies
 * `world:anyone`, and the login rules of the client ports apply too.
 */
export interface RequiredPermission {
  /** Bits of `Perms`. */
  readonly permissions: number;
  readonly path: string;
}

/** Read, write, create, delete and admin on the root. */
export const ADMINISTRATOR: RequiredPermission = { permissions: 31, path: "/" };

/** One admin command: its names, how it is called, and its response (operations 2.2). */
export interface AdminCommand {
  readonly aliases: readonly string[];
  readonly method: "GET" | "POST";
  /** True if it only works while requests are served. */
  readonly needsServer: boolean;
  /** Present if the caller must send an Authorization header. */
  readonly requires?: RequiredPermission;
  /** Present if every call, also a denied one, goes to the audit log. */
  readonly auditedAs?: AuditOperation;
  /** True if the command reads the body itself, after the caller has been authorised. */
  readonly takesStream?: boolean;
  run(request: CommandRequest): CommandResponse | Promise<CommandResponse>;
}

/** A response with these fields in this order. */
export function respond(fields: Readonly<Record<string, JsonValue>>, status = 200): CommandResponse {
  return { status, fields: Object.entries(fields) };
}

/** Defines the most common kind of command: a GET that needs a serving server. */
export function getCommand(aliases: readonly string[], run: AdminCommand["run"]): AdminCommand {
  return { aliases, method: "GET", needsServer: true, run };
}

/** Defines a GET that also works while the server is not serving. */
export function diagnosticCommand(aliases: readonly string[], run: AdminCommand["run"]): AdminCommand {
  return { ...getCommand(aliases, run), needsServer: false };
}
