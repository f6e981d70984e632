/** Menagerie's own four-letter word. The server answers with an {@link AdminLocation} as one line of JSON. */
export const ADMIN_WORD = "admn";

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
    };
