// A command that listens acts with its credentials for everybody who can reach it. Variables such as those of admin.env
// are meant for the commands of one person, so they must not give it an administrator's rights.
import { isDeepStrictEqual } from "node:util";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import { type Client, type ConnectOptions, connectLazily, Perms } from "../../client/index.ts";
import { isCode } from "../../protocol/is-code.ts";
import type { Variables } from "../installation/script-environment.ts";
import { CliError, CliExit } from "./cli-error.ts";
import type { ConnectionFlags } from "./flags.ts";

const WAIT_NOTICE_MS = 3000;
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
  /** What to do instead, as a sentence without a full stop. */
  readonly advice: string;
  warn(text: string): void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * If variables supply credentials, waits for a server and asks it whose they are.
 * @throws CliError if they are an administrator's
 */
export async function refuseInheritedAdministrator<Flags extends ConnectionFlags>(
  lender: Lender<Flags>,
): Promise<void> {
  const { servers, flags, variables, signal } = lender;
  const options = lender.lentOptions(flags, variables);
  const ofFlags = lender.lentOptions({ ...flags, key: flags.cert && flags.key }, {});
  if (isDeepStrictEqual(credentialsIn(options), credentialsIn(ofFlags))) return;
  const client = connectLazily(servers, { ...options, readOnly: "allowed" });
  const notice = setTimeout(() => {
    const [failure] = client.connectionFailures;
    lender.warn(failure === undefined ? WAITING : `${WAITING}. The last attempt failed: ${failure.message}`);
  }, WAIT_NOTICE_MS);
  try {
    if (!(await isAdministrator(client, signal))) return;
  } finally {
    clearTimeout(notice);
    await client.close();
  }
  throw new CliError(
    "The environment has an administrator's credentials, as after loading admin.env, and everybody who reaches this " +
      `port would get them. ${lender.advice}. To lend them on purpose, pass them with --cert, --auth-file or --client-configuration`,
    CliExit.badConfiguration,
  );
}

function credentialsIn({ auth = [], sasl, tls }: ConnectOptions): unknown[] {
  return [auth, sasl, tls?.cert, tls?.keyStore];
}

/** A superuser, or a login to which the ACL of `/` gives all permissions. Apache servers can tell that too. */
async function isAdministrator(client: Client, signal: AbortSignal | undefined): Promise<boolean> {
  const call = { signal, deadlineMs: Number.POSITIVE_INFINITY };
  try {
    const logins = (await client.whoAmI(call)).filter(({ scheme }) => scheme !== "ip");
    if (logins.some(({ scheme }) => scheme === "super")) return true;
    const { acl } = await client.getAcl("/", call);
    return acl.some(({ perms, id }) => {
      const name = id.scheme === "digest" ? id.id?.split(":")[0] : id.id;
      return perms === Perms.all && logins.some(({ scheme, user }) => scheme === id.scheme && user === name);
    });
  } catch (error) {
    // Credentials that a server rejects give no rights. Servers before Apache 3.7 name no identities.
    if (isCode(error, "NOAUTH", "AUTHFAILED", "SESSIONCLOSEDREQUIRESASLAUTH", "UNIMPLEMENTED")) return false;
    throw error;
  }
}
