import { getFips, timingSafeEqual } from "node:crypto";
import type { Rng } from "../../base/ports.ts";
import type { AuthConfig, SaslLoginConfig } from "../../config/config.ts";
import { CLIENT_REALM } from "../../config/password-file.ts";
import { aclNameOf, type PrincipalNaming, PrincipalRules } from "../../core/sasl/principal-name.ts";
import type { SaslLogin } from "../../core/sasl/sasl-login.ts";
import { digestSecret } from "../../protocol/sasl/digest-md5.ts";
import { DigestMd5Acceptor } from "../../protocol/sasl/digest-md5-acceptor.ts";
import type { SaslAcceptor } from "../../protocol/sasl/mechanism.ts";
import { md5 } from "./section-login.ts";

/** The first byte of an initial GSS-API token (RFC 2743, 3.1). */
const GSS_TOKEN_TAG = 0x60;

/** The SASL logins of the client port, as configured in the JAAS file and the password file. */
export class ClientLogin implements SaslLogin {
  readonly #naming: PrincipalNaming;
  readonly #rng: Rng;
  readonly #login: SaslLoginConfig;

  /** Undefined when nobody can log in. */
  static of(auth: AuthConfig, rng: Rng): ClientLogin | undefined {
    return auth.saslLogin === null ? undefined : new ClientLogin(auth, auth.saslLogin, rng);
  }

  private constructor(auth: AuthConfig, login: SaslLoginConfig, rng: Rng) {
    this.#login = login;
    this.#rng = rng;
    this.#naming = {
      rules: new PrincipalRules(auth.principalRules),
      defaultRealm: login.defaultRealm,
      removesHost: auth.removesHostFromPrincipal,
      removesRealm: auth.removesRealmFromPrincipal,
    };
  }

  begin(firstToken: Uint8Array): SaslAcceptor | "ticket" {
    const { digestUsers, kerberos } = this.#login;
    // The protocol does not name the mechanism, but only GSSAPI starts with a token of this kind.
    if (kerberos !== undefined && (firstToken[0] === GSS_TOKEN_TAG || digestUsers.size === 0))
      return "ticket";
    // In FIPS mode, even the hash for an unknown user would throw.
    if (getFips())
      return { respond: () => ({ kind: "rejected", reason: "DIGEST-MD5 is not available in FIPS mode" }) };
    return new DigestMd5Acceptor({
      service: "zookeeper",
      realm: CLIENT_REALM,
      secretOf(user) {
        const secret = digestUsers.get(user);
        return secret === undefined ? undefined : Buffer.from(secret.reveal(), "hex");
      },
      md5,
      rng: this.#rng,
    });
  }

  hasPassword(user: string, password: string): boolean {
    if (getFips()) return false;
    const given = digestSecret(md5, user, CLIENT_REALM, password);
    const secret = this.#login.digestUsers.get(user);
    return secret !== undefined && timingSafeEqual(given, Buffer.from(secret.reveal(), "hex"));
  }

  aclNameOf(user: string): string | undefined {
    return aclNameOf(user, this.#naming);
  }
}
