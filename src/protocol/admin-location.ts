/**
 * Menagerie's own four-letter word. One line of JSON has an {@link AdminLocation}, an {@link EnsembleListing}, the
 * checksums of the loaded CAs and revocation lists as `trust`, and the server's clock as `timeMs`.
 */
export const ADMIN_WORD = "admn";

/** The AdminServer responds here with `{"instance": …}`, without credentials. */
export const ADMIN_INSTANCE_PATH = "/health/instance";

/** Where a server's AdminServer listens. */
export type AdminLocation =
  | { readonly state: "off" | "starting" }
  | {
      readonly state: "listening";
      /** The bound address, which may be a wildcard or a loopback address. */
      readonly address: string;
      readonly port: number;
      /** `admin.publishedPort`. */
      readonly publishedPort?: number;
      readonly schemes: readonly ("http" | "https")[];
      /** The path below which the commands are. */
      readonly path: string;
      /** A random id, which proves that the address leads to this AdminServer from the caller's machine too. */
      readonly instance: string;
    };

/** The client address of a member. A part is null if its line in the configuration does not give it. */
export interface ListedMember {
  readonly id: number;
  readonly host: string | null;
  readonly port: number | null;
  readonly securePort: number | null;
}

/** What a server knows about its ensemble, even without a quorum. A standalone server lists no members. */
export interface EnsembleListing {
  readonly serverId?: number | undefined;
  readonly members: readonly ListedMember[];
}
