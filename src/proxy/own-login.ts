import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import type { Rng } from "../base/ports.ts";
import type { ExternalLogin } from "../client/client-ports.ts";
import { KerberosLogin } from "../client/kerberos-login.ts";
import { digestLogin } from "../client/machine/digest-login.ts";
import { saslStartOf } from "../client/machine-options-of.ts";
import type { ConnectOptions } from "../client/options.ts";
import { OpCode, Xid } from "../protocol/opcode.ts";
import { AuthPacket } from "../protocol/operations/auth.ts";
import { reservedFrame } from "../protocol/reserved-frame.ts";

/** The login that the proxy adds to every client's connection. */
export interface OwnLogin {
  /** Whole frames. */
  readonly authPackets: readonly Uint8Array[];
  /** Creates the SASL login of one session, which must close it. */
  readonly newSasl?: (() => ExternalLogin) | undefined;
}

export function ownLoginOf({ auth = [], sasl }: Pick<ConnectOptions, "auth" | "sasl">, rng: Rng): OwnLogin {
  const authPackets = auth.map(({ scheme, auth }) =>
    reservedFrame(Xid.auth, (writer) => {
      writer.writeInt(OpCode.auth);
      AuthPacket.write(writer, { type: 0, scheme, auth: Buffer.from(auth) });
    }),
  );
  if (sasl?.mechanism === "GSSAPI") return { authPackets, newSasl: () => new KerberosLogin(sasl) };
  const start = saslStartOf(sasl, { rng, md5: (bytes) => createHash("md5").update(bytes).digest() });
  return { authPackets, newSasl: typeof start === "function" ? () => digestLogin(start) : undefined };
}
