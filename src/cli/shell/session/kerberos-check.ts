import { KerberosLogin } from "../../../client/kerberos-login.ts";
import type { KerberosOptions } from "../../../client/kerberos-options.ts";
import { MissingTicketError } from "../../../transport/kerberos/async-sasl.ts";
import { KerberosUser } from "../../../transport/kerberos/kerberos-user.ts";

/**
 * Returns what is missing for a Kerberos login: the package, the keytab or a valid ticket. Returns undefined if nothing
 * is. Other failures are left to the real login, which reports them.
 *
 * @param host a server of the connect string. The check gets a ticket for it, but does not connect to it.
 */
export async function missingForKerberos(
  options: KerberosOptions,
  host: string,
): Promise<string | undefined> {
  const user = new KerberosUser(options);
  const login = new KerberosLogin(options);
  try {
    await user.checkSetup();
    if (options.keyTab !== undefined) return undefined;
    const result = await login.start(host).catch(() => undefined);
    return result instanceof MissingTicketError ? result.message : undefined;
  } catch (error) {
    return (error as Error).message;
  } finally {
    login.close();
    user.close();
  }
}
