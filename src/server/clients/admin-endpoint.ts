import type { MemberCalls } from "../../admin/http/member-calls.ts";
import type { Config } from "../../config/config.ts";
import type { AdminLocation } from "../../protocol/admin-location.ts";

/** Knows where the AdminServer listens, so that the client port can report it to the command line. */
export class AdminEndpoint {
  /** Calls the AdminServers of the other members, while this server's own is running. */
  memberCalls: MemberCalls | undefined;
  readonly #config: Config["admin"];
  #location: AdminLocation;

  constructor(config: Config["admin"]) {
    this.#config = config;
    this.#location = { state: config.isEnabled ? "starting" : "off" };
  }

  get location(): AdminLocation {
    return this.#location;
  }

  /** Records the running AdminServer, or null if it failed to start. */
  started(
    server: { readonly port: number; readonly instance: string; readonly memberCalls: MemberCalls } | null,
  ): void {
    this.memberCalls = server?.memberCalls;
    const { address, commandUrl: path, forcesHttps, isPortUnified } = this.#config;
    const schemes = [
      ...(forcesHttps ? [] : ["http" as const]),
      ...(forcesHttps || isPortUnified ? ["https" as const] : []),
    ];
    this.#location =
      server === null
        ? { state: "off" }
        : { state: "listening", address, port: server.port, schemes, path, instance: server.instance };
  }
}
