import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { Rng } from "../base/ports.ts";
import type { ExternalLogin } from "../client/client-ports.ts";
import { KerberosLogin } from "../client/kerberos-login.ts";
import { digestLogin } from "../client/machine/digest-login.ts";
import { saslStartOf } from "../client/machine-options-of.ts";
import type { ConnectOptions, SaslOptions } from "../client/options.ts";
import { OpCode, Xid } from "../protocol/opcode.ts";
import { AuthPacket } from "../protocol/operations/auth.ts";
import { reservedFrame } from "../protocol/reserved-frame.ts";
import { digestProof, digestSecret, type Md5 } from "../protocol/sasl/digest-md5.ts";
import { parseDirectives, readText } from "../protocol/sasl/directives.ts";

/** Why a Kerberos client may fail behind a proxy, and the cure. */
export const KERBEROS_ADVICE: string =
  "a client's own Kerberos login cannot use per-host server principals through the proxy. Add one shared " +
  "principal to every server's keytab, set principal=\"*\" there, and name it in the client's zookeeper.server.principal";

const md5: Md5 = (bytes) => createHash("md5").update(bytes).digest();

/** The proxy's credentials. */
export interface OwnLogin {
  /** Whole frames. */
  readonly authPackets: readonly Uint8Array[];
  /** Creates the SASL login of one session, which must close it. */
  readonly newSasl?: (() => ExternalLogin) | undefined;
  /** Whether the proxy has the credentials of a client's SASL login, which a server has accepted. */
  matches(user: string, lastToken: Uint8Array): boolean;
}

export function ownLoginOf({ auth = [], sasl }: Pick<ConnectOptions, "auth" | "sasl">, rng: Rng): OwnLogin {
  const authPackets = auth.map(({ scheme, auth }) =>
    reservedFrame(Xid.auth, (writer) => {
      writer.writeInt(OpCode.auth);
      AuthPacket.write(writer, { type: 0, scheme, auth: Buffer.from(auth) });
    }),
  );
  if (sasl?.mechanism === "GSSAPI")
    return {
      authPackets,
      newSasl: () => new KerberosLogin(sasl),
      matches: (user, token) => digestResponseOf(token) === undefined && mayBePrincipal(user, sasl.principal),
    };
  const start = saslStartOf(sasl, { rng, md5 });
  return {
    authPackets,
    newSasl: typeof start === "function" ? () => digestLogin(start) : undefined,
    matches: (user, token) => user === sasl?.username && provesPassword(token, sasl),
  };
}

/** The Kerberos library supplies a missing realm or principal, so the mover compares the full names after its login. */
function mayBePrincipal(user: string, principal: string | undefined): boolean {
  return principal === undefined || user === principal || user.startsWith(`${principal}@`);
}

function digestResponseOf(token: Uint8Array): ReadonlyMap<string, string> | undefined {
  const fields = parseDirectives(token);
  return typeof fields !== "string" && fields.has("response") ? fields : undefined;
}

/** A client that knows only an outdated password must not be carried past its change. */
function provesPassword(token: Uint8Array, { username, password }: SaslOptions): boolean {
  const fields = digestResponseOf(token);
  if (fields === undefined) return false;
  const field = (key: string): string => fields.get(key) ?? "";
  const secret = digestSecret(md5, username, readText(field("realm"), fields.has("charset")), password);
  const exchange = {
    nonce: field("nonce"),
    cnonce: field("cnonce"),
    digestUri: field("digest-uri"),
    authzid: fields.get("authzid"),
  };
  return field("response") === digestProof(md5, "AUTHENTICATE", secret, exchange);
}
