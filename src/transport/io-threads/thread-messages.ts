import type { Socket } from "node:net";
import type { Encryption } from "../client-port/client-connection.ts";
import type { Expiry } from "../tls/expiries.ts";
import type { HandshakeSettings } from "../tls/tls-endpoint.ts";
import type { DecodedStores } from "../tls/tls-material.ts";

/** What an I/O thread starts with. It reads no file itself, so all threads have the same keys and lists. */
export interface ThreadStart {
  readonly settings: HandshakeSettings;
  readonly stores: DecodedStores;
}

/** A batch of commands, an accepted socket, or reloaded stores. */
export type ToThread =
  | ArrayBuffer
  | { readonly id: number; readonly socket: Socket; readonly isUnified: boolean }
  | { readonly stores: DecodedStores };

/** A batch of reports, or the confirmation that the first or the reloaded stores are in use. */
export type FromThread = ArrayBuffer | "loaded";

/** The payload of `Report.opened`. A plain connection to a unified port has neither field. */
export interface Opened {
  readonly encryption?: Encryption;
  readonly expiry?: Expiry | undefined;
}
