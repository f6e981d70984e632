// A super user can run admin commands on the client port, which reaches an AdminServer that listens only on loopback.
// They travel in the frames of history queries.

/** The `ask` of such a query. Its `command` is a name with parameters, as in `top_traffic?limit=5`. */
export const ADMIN_QUERY = "adminCommand";

/** The only line of the result. `text` is the JSON that the AdminServer would have sent. */
export type AdminQueryLine =
  | { readonly type: "response"; readonly text: string }
  | {
      readonly type: "error";
      readonly code: "NOAUTH" | "BADARGUMENTS" | "UNAVAILABLE";
      readonly message: string;
    };
