import type { Config } from "../../config/config.ts";
import type { AdminLocation } from "../../protocol/admin-location.ts";

/** Knows where the AdminServer listens, so that the client port can report it to the command line. */
export class AdminBeacon {
  readonly #config: Config["admin"];
  #location: AdminLocation;

  constructor(config: Config["admin"]) {
    this.#config = config;
    this.#location = { state: config.isEnabled ? "starting" : "off" };
  }

  get location(): AdminLocation {
    return this.#location;
  }

  /** Records the bound port, or null if the AdminServer failed to start. */
  started(port: number | null): void {
    const { address, commandUrl: path, forcesHttps, isPortUnified } = this.#config;
    const schemes = [
      ...(forcesHttps ? [] : ["http" as const]),
      ...(forcesHttps || isPortUnified ? ["https" as const] : []),
    ];
    this.#location = port === null ? { state: "off" } : { state: "listening", address, port, schemes, path };
  }
}
