import { decodeText, isMisread, SAVE_AS_UTF8 } from "../../base/decode-text.ts";
import type { Disk } from "../../base/ports.ts";
import { shownPasswordPath } from "../../base/shown-path.ts";
import { connect, dialOptions } from "../../client/connect.ts";
import { parseConnectString } from "../../client/connect-string.ts";
import type { ConnectOptions, TlsOptions } from "../../client/options.ts";
import type { Config, JoiningConfig } from "../../config/config.ts";
import { queryOverTls, sendFourLetterWord } from "../../transport/dialling/four-letter-client.ts";
import { diallingSettings } from "../../transport/tls/tls-settings.ts";
import type { SeedAccess } from "./join-context.ts";

/** Reaches the seeds over TCP. Credentials are read for every connection, so they can be corrected or rotated. */
export function nodeSeeds(config: Config, disk: Disk): SeedAccess {
  const joining = config.joining!;
  return {
    async status(seed, timeoutMs) {
      const { host, port } = parseConnectString(seed).servers[0]!;
      if (!joining.usesTls) return sendFourLetterWord(host, port, "srvr", timeoutMs);
      return queryOverTls({ host, port, tls: dialOptions(await tlsOf(config, disk)) }, "srvr", timeoutMs);
    },
    async connect(seeds, timeoutMs, signal) {
      return connect(seeds.join(","), {
        ...(await loginOf(joining, disk)),
        ...(joining.usesTls && { tls: await tlsOf(config, disk) }),
        sessionTimeoutMs: timeoutMs,
        connectDeadlineMs: timeoutMs,
        requestDeadlineMs: timeoutMs,
        afterExpiry: "end",
        signal,
      });
    },
  };
}

/** @throws Error if `member.authFile` cannot be used */
export async function loginOf({ authFile, authScheme }: JoiningConfig, disk: Disk): Promise<ConnectOptions> {
  if (authFile === null) return {};
  const bytes = await disk.readFile(authFile).catch((error: NodeJS.ErrnoException) => {
    const shown = shownPasswordPath(authFile);
    throw shown === authFile ? error : new Error(`member.authFile ${shown} cannot be read (${error.code})`);
  });
  const [line = ""] = decodeText(bytes).split(/[\r\n]/, 1);
  if (isMisread(line, bytes)) throw new Error(`${authFile} (member.authFile) is not UTF-8. ${SAVE_AS_UTF8}`);
  const colon = line.indexOf(":");
  if (colon < 1) throw new Error(`the first line of ${authFile} (member.authFile) must be user:password`);
  if (authScheme === "digest") return { auth: [{ scheme: "digest", auth: line }] };
  return {
    sasl: { mechanism: "DIGEST-MD5", username: line.slice(0, colon), password: line.slice(colon + 1) },
  };
}

async function tlsOf({ tls }: Config, disk: Disk): Promise<TlsOptions> {
  const stores = diallingSettings(tls.client);
  const read = (path: string | null) => (path === null ? undefined : disk.readFile(path));
  const password = async (path: string | null, provided: string | undefined) =>
    path === null ? provided : decodeText(await disk.readFile(path)).trim();
  return {
    keyStore: await read(stores.keyStoreLocation),
    passphrase: await password(stores.keyStorePasswordPath, stores.keyStorePassword?.reveal()),
    trustStore: await read(stores.trustStoreLocation),
    trustStorePassphrase: await password(stores.trustStorePasswordPath, stores.trustStorePassword?.reveal()),
    server: stores.verifiesServerName ? "verified" : "anyName",
  };
}
