import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import net from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import tls from "node:tls";

const { MENAGERIE_CA: caFile, MENAGERIE_CERT: certFile, MENAGERIE_KEY: keyFile, PATH = "" } = process.env;

/** The image's reader accepts every file that its server does. */
function readerOfImage() {
  const command = PATH.split(":")
    .map((directory) => join(directory, "menagerie"))
    .find((file) => existsSync(file));
  return createRequire(import.meta.url)(join(realpathSync(command), "../tls-files.js"));
}

/** Reads the files for each connection, because the Secret may have been renewed. */
async function tlsOptions() {
  const [ca, cert, key] = [caFile, certFile, keyFile].map((file) => file && readFileSync(file));
  const read = await readerOfImage().withNamedFiles({ ca, cert, key, caFile, certFile, keyFile });
  // With an offline root, ca.crt holds only the issuing CA.
  return { ca, cert, key, ...read, allowPartialTrustChain: true };
}

/**
 * Resolves with a server's response to `srvr`, which needs no login.
 *
 * @param {string} name the name in the server's certificate
 * @param {number} port
 * @param {string} host where to connect
 * @returns {Promise<string>}
 */
export async function srvr(name, port, host = name) {
  // Node.js 26 rejects an IP address as `servername`. Without that option, it checks the certificate against `host`.
  const servername = net.isIP(name) ? undefined : name;
  const socket = caFile
    ? tls.connect({ host, port, servername, ...(await tlsOptions()) })
    : net.connect({ host, port });
  socket.setTimeout(5000, () => socket.destroy(new Error("timed out")));
  socket.write("srvr");
  return await text(socket);
}
