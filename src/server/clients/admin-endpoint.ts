import type { MemberCalls } from "../../admin/http/member-calls.ts";
import type { Config } from "../../config/config.ts";
import { type AuthId, SUPER_SCHEME } from "../../core/auth/auth-scheme.ts";
import type { AdminLocation } from "../../protocol/admin-location.ts";
import type { AdminQueryLine } from "../../protocol/admin-query.ts";

/** What the client port uses of a running AdminServer. */
export interface RunningAdmin {
  readonly port: number;
  readonly instance: string;
  readonly memberCalls: MemberCalls;
  /** Runs a GET command that needs no administrator, and resolves with its unfiltered JSON. */
  command(command: string): Promise<string>;
}

/** Knows where the AdminServer listens, so that the client port can report it to the command line. */
export class AdminEndpoint {
  readonly #config: Config["admin"];
  #location: AdminLocation;
  #server: RunningAdmin | null = null;

  constructor(config: Config["admin"]) {
    this.#config = config;
    this.#location = { state: config.isEnabled ? "starting" : "off" };
  }

  get location(): AdminLocation {
    return this.#location;
  }

  /** Calls the AdminServers of the other members, while this server's own is running. */
  get memberCalls(): MemberCalls | undefined {
    return this.#server?.memberCalls;
  }

  /** Runs an admin command for a client. The response ignores ACLs and rules, so only a super user may have it. */
  async *query(ids: readonly AuthId[], command: string): AsyncGenerator<AdminQueryLine, void> {
    if (!ids.some(({ scheme }) => scheme === SUPER_SCHEME))
      yield {
        type: "error",
        code: "NOAUTH",
        message: "only a super user may run admin commands in a session",
      };
    else if (this.#server === null)
      yield { type: "error", code: "UNAVAILABLE", message: "it is not running" };
    else
      yield await this.#server.command(command).then(
        (text): AdminQueryLine => ({ type: "response", text }),
        ({ message }: Error): AdminQueryLine => ({ type: "error", code: "UNAVAILABLE", message }),
      );
  }

  /** Records the running AdminServer, or null if it failed to start. */
  started(server: RunningAdmin | null): void {
    this.#server = server;
    const { address, commandUrl: path, forcesHttps, isPortUnified, publishedPort } = this.#config;
    const schemes = [
      ...(forcesHttps ? [] : ["http" as const]),
      ...(forcesHttps || isPortUnified ? ["https" as const] : []),
    ];
    this.#location =
      server === null
        ? { state: "off" }
        : {
            state: "listening",
            address,
            port: server.port,
            schemes,
            path,
            instance: server.instance,
            ...(publishedPort ? { publishedPort } : {}),
          };
  }
}
