import {
  nonEmptyString,
  type OptionsOf,
  oneOf,
  options,
  parts,
  Schema,
  typed,
} from "../base/arguments/index.ts";

const servicePrincipal = typed<string>(
  "a principal such as zookeeper/_HOST or zookeeper/zk1.example.com",
  (value) => typeof value === "string" && /^[^/@\0]+\/[^/@\0]+(@[^/@\0]+)?$/.test(value),
);

export const KERBEROS = options({
  /** Selects Kerberos. It needs the optional package `kerberos`. */
  mechanism: oneOf("GSSAPI").required(),
  /** The client's principal. Default: that of the ticket cache, or the first one in the keytab. */
  principal: nonEmptyString,
  /** The path of a keytab, from which tickets are obtained and renewed. Default: the ticket cache is used. */
  keyTab: nonEmptyString,
  /** The ticket cache to use when there is no `keyTab`. Default: the one that `kinit` writes. */
  ticketCache: nonEmptyString,
  /** The servers' principal. `_HOST` stands for each server's host name. Default: `zookeeper/_HOST`. */
  serverPrincipal: servicePrincipal,
  /** Whether `_HOST` is the name in the connect string or its canonical name in DNS. Default: `asListed`. */
  hostName: oneOf("asListed", "canonical"),
  /** The path of krb5.conf. Default: `KRB5_CONFIG`, or else /etc/krb5.conf. */
  configFile: nonEmptyString,
});
/** SASL GSSAPI: a Kerberos login with a ticket or a keytab. */
export interface KerberosOptions extends OptionsOf<typeof KERBEROS> {}

const MECHANISM = parts({ mechanism: oneOf("DIGEST-MD5", "GSSAPI").required() }).secret();

/** Extends the check of the DIGEST-MD5 options. The field `mechanism` selects which options are expected. */
export function orKerberos<T>(digest: Schema<T>): Schema<T | KerberosOptions> {
  return new Schema("an object with mechanism, …", (value) => {
    const isKerberos = (value as Partial<KerberosOptions> | null | undefined)?.mechanism === "GSSAPI";
    return MECHANISM.issueOf(value) ?? (isKerberos ? KERBEROS : digest).issueOf(value);
  });
}
