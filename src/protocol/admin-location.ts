/** Menagerie's own four-letter word. The server answers with an {@link AdminLocation} as one line of JSON. */
export const ADMIN_WORD = "admn";

/** The AdminServer answers here with `{"instance": …}`, without credentials. */
export const ADMIN_INSTANCE_PATH = "/health/instance";

/** Where a server's AdminServer listens. */
export type AdminLocation =
  | { readonly state: "off" | "starting" }
  | {
      readonly state: "listening";
      /** The bound address, which may be a wildcard or a loopback address. */
      readonly address: string;
      readonly port: number;
      readonly schemes: readonly ("http" | "https")[];
      /** The path below which the commands are. */
      readonly path: string;
      /** A random id, which proves that the address leads to this AdminServer from the caller's machine too. */
      readonly instance: string;
    };
