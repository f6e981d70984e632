import { kerberos } from "../detectors/login.ts";
import { type Difference, whenSet } from "../difference.ts";

/** The differences on the client wire. */
export const CLIENT_ROWS: readonly Difference[] = [
  {
    case: "a Kerberos ticket that does not use AES",
    apache: "depends on the JDK and krb5.conf",
    menagerie: "rejected",
    why: "RC4 and Triple DES are deprecated",
    check: kerberos,
  },
  {
    case: "a password login to a server with a Kerberos principal",
    apache: "rejected",
    menagerie: "accepted for users in the JAAS section or the password file",
    why: "clients can move to Kerberos one by one",
    check: kerberos,
  },
  {
    case: "`request_throttle_stall_time`",
    apache: "stalled requests are checked again after this time",
    menagerie: "has no effect: stalled requests continue as soon as there is capacity",
    check: whenSet("throttle-stall-time", /^request_throttle_stall_time=/i),
  },
  {
    case: "a read-only server without `localSessionsEnabled`",
    apache: "does not create a session",
    menagerie: "creates a session for a client that accepts read-only mode",
    why: "read-only mode is useless without a session",
    check: whenSet("read-only-mode", /^readonlymode\.enabled=true$/i),
  },
];
