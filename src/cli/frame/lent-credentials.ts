// A command that listens acts with its credentials for everybody who can reach it. Variables such as those of admin.env
// are meant for the commands of one person, so they must not give it an administrator's rights.
import { isDeepStrictEqual } from "node:util";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import {
  AuthFailedError,
  type Client,
  type ConnectOptions,
  connectLazily,
  Perms,
} from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Variables } from "../installation/script-environment.ts";
import { CliError, CliExit } from "./cli-error.ts";
import type { ConnectionFlags } from "./flags.ts";

const WAIT_NOTICE_MS = 3000;
const FLAGS = "--cert, --auth-file or --client-configuration";
const WAITING =
  "no server has confirmed yet that the credentials in the environment are not an administrator's. " +
  "To start without a server, pass them as flags";

/** A command that is about to listen. */
export interface Lender<Flags> {
  readonly servers: string;
  readonly flags: Flags;
  readonly variables: Variables;
  /** The options with which the command acts for its callers. */
  lentOptions(flags: Flags, variables: Variables): ConnectOptions;
  /** A login that is not lent, for servers that answer nobody without one. */
  readonly ownSasl?: ConnectOptions["sasl"];
  /** What to do instead, as a sentence without a full stop. */
  readonly advice: string;
  warn(text: string): void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * If variables supply credentials, waits for a server and asks it whose they are.
 * @throws CliError if they are an administrator's, or if the server does not tell
 */
export async function refuseInheritedAdministrator<Flags extends ConnectionFlags>(
  lender: Lender<Flags>,
): Promise<void> {
  const { flags, variables, ownSasl } = lender;
  const options = lender.lentOptions(flags, variables);
  const ofFlags = lender.lentOptions({ ...flags, key: flags.cert && flags.key }, {});
  if (isDeepStrictEqual(credentialsIn(options), credentialsIn(ofFlags))) return;
  const isRefused = await askServer(lender, options)
    .catch((error) => {
      if (ownSasl === undefined || !(error instanceof AuthFailedError)) throw error;
      return askServer(lender, { ...options, sasl: ownSasl }, ["ip", "sasl"]);
    })
    .catch((error) => {
      // A caller's own login, or a corrected password, could bring the credentials into effect later.
      if (!(error instanceof AuthFailedError || isCode(error, "UNIMPLEMENTED"))) throw error;
      throw new CliError(
        "The server does not tell whether the credentials in the environment are an administrator's, because it " +
          `${error instanceof AuthFailedError ? "rejects the login or requires another" : "is older than Apache 3.7"}. ` +
          `To use them without this check, pass them with ${FLAGS}`,
        CliExit.badConfiguration,
      );
    });
  if (isRefused)
    throw new CliError(
      "The environment has an administrator's credentials, as after loading admin.env, and everybody who reaches this " +
        `port would get them. ${lender.advice}. To lend them on purpose, pass them with ${FLAGS}`,
      CliExit.badConfiguration,
    );
}

/** Resolves with whether these options make a session an administrator, other than through the ignored schemes. */
async function askServer<Flags>(
  lender: Lender<Flags>,
  options: ConnectOptions,
  ignoredSchemes: readonly string[] = ["ip"],
): Promise<boolean> {
  await using client = connectLazily(lender.servers, { ...options, readOnly: "allowed" });
  const notice = setTimeout(() => {
    const [failure] = client.connectionFailures;
    lender.warn(failure === undefined ? WAITING : `${WAITING}. The last attempt failed: ${failure.message}`);
  }, WAIT_NOTICE_MS);
  try {
    return await isAdministrator(client, ignoredSchemes, lender.signal);
  } finally {
    clearTimeout(notice);
  }
}

function credentialsIn({ auth = [], sasl, tls }: ConnectOptions): unknown[] {
  return [auth, sasl, tls?.cert, tls?.keyStore];
}

/** A superuser, or a login to which the ACL of `/` gives all permissions. Apache servers can tell that too. */
async function isAdministrator(
  client: Client,
  ignoredSchemes: readonly string[],
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const call = { signal, deadlineMs: Number.POSITIVE_INFINITY };
  try {
    const logins = (await client.whoAmI(call)).filter(({ scheme }) => !ignoredSchemes.includes(scheme));
    if (logins.some(({ scheme }) => scheme === "super")) return true;
    const { acl } = await client.getAcl("/", call);
    return acl.some(({ perms, id }) => {
      const name = id.scheme === "digest" ? id.id?.split(":")[0] : id.id;
      return perms === Perms.all && logins.some(({ scheme, user }) => scheme === id.scheme && user === name);
    });
  } catch (error) {
    // An administrator may always read the ACL of `/`.
    if (isCode(error, "NOAUTH")) return false;
    throw error;
  }
}
