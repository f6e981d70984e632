import { cliErrorOf, PROPERTY_ADVICE, type Wording } from "../session/failure.ts";
import type { CliError } from "./cli-error.ts";

const HEADLINES: Readonly<Record<string, (path: string) => string>> = {
  CONNECTIONLOSS: () => "No connection to a server. Check --server or MENAGERIE_SERVER.",
  AUTHFAILED: () => "Authentication failed.",
  SESSIONEXPIRED: () => "The session has expired.",
  UNIMPLEMENTED: (path) => `The server does not support this operation${path && ` on ${path}`}`,
  NONODE: (path) => `Node does not exist: ${path}`,
  NODEEXISTS: (path) => `Node already exists: ${path}`,
  NOTEMPTY: (path) => `Node not empty: ${path}`,
  NOCHILDRENFOREPHEMERALS: (path) => `Ephemerals cannot have children: ${path}`,
  NOTREADONLY: (path) => `Not a read-only call: ${path}`,
  BADVERSION: (path) => `The version of ${path} is not the expected one`,
  INVALIDACL: (path) => `Invalid ACL for ${path}`,
  BADARGUMENTS: (path) => `Invalid arguments for ${path}`,
  APIERROR: (path) =>
    `The server rejected the request${path && ` for ${path}`} with APIERROR: the tree has reached the memory limit of the servers (treeMemoryLimit): delete znodes`,
  QUOTAEXCEEDED: (path) => `Quota exceeded: ${path}`,
  NOAUTH: (path) =>
    `Insufficient permission: ${path}\nPass credentials with --auth-file, --auth or MENAGERIE_AUTH. If you have, an administrator can check the ACL and \`menagerie rule list\`.`,
};

/** How the commands of `menagerie` word failures. */
export const MENAGERIE_WORDING: Wording = {
  headline: (code, path = "", hint) =>
    HEADLINES[code]?.(path) ??
    `The server rejected the request${path && ` for ${path}`} with ${code}${hint === undefined ? "" : `: ${hint}`}`,
  settings: {
    ...PROPERTY_ADVICE,
    allowReadOnly: undefined,
    useTls: "add --tls or --ca",
    logIn: "add --auth, or --client-configuration for SASL",
  },
  program: "menagerie ",
};

/** Words an error of the client or of an action. Returns undefined for an unexpected error, which is a bug. */
export function menagerieError(error: unknown): CliError | undefined {
  return cliErrorOf(error, MENAGERIE_WORDING);
}

/** The next step for somebody whose server has an administrator that they cannot log in as. */
export const WITHOUT_LOGIN: string =
  'If you lack that login, as after restoring another ensemble\'s backup, see "Administrators and rules" in docs/reference/backups.md';
