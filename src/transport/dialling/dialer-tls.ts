import { isIP } from "node:net";
import { checkServerIdentity, connect, type TLSSocket } from "node:tls";
import { wallMs } from "../../base/real-time.ts";
import { RECORD_BYTES, readDecrypted } from "../sockets/decrypted-reader.ts";
import { closeWith } from "../tls/handshake.ts";
import { peerVerdict } from "../tls/peer-verdict.ts";
import {
  CLOSED,
  handshakeRejection,
  isUnknownCa,
  type Rejection,
  suggestsPlainPort,
} from "../tls/rejection.ts";
import { readRejectionNote, rejectionNote } from "../tls/rejection-note.ts";
import { cipherRejection } from "../tls/runtime-checks.ts";
import { expiryWarnings } from "../tls/stores/read-store.ts";
import type { ClientTls } from "./client-tls.ts";
import type { DialOptions } from "./dial-options.ts";
import type { SocketLink } from "./socket-link.ts";

export { clientTlsOf } from "./tls-source.ts";

/** Opens a TLS connection. `link` is opened only after the server's certificate has passed. */
export function connectTls({ host, port, lookup }: DialOptions, tls: ClientTls, link: SocketLink): TLSSocket {
  const name = tls.options.servername || host;
  const socket = connect({
    host,
    port,
    secureContext: tls.context,
    ...(lookup === undefined ? {} : { lookup }),
    ...(isIP(name) === 0 ? { servername: name } : {}),
    // serverRejection() makes both checks, so that it can say what is wrong.
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  const fail = ({ reason }: Pick<Rejection, "reason">, cause?: unknown): void => {
    const hint = suggestsPlainPort({ reason }) ? ". Is it the secure port?" : "";
    // Apache's alerts do not say what is wrong with our certificate, but its dates are known here.
    const reasons = [reason, ...expiryWarnings(tls, wallMs())].join("; ");
    link.failed({ kind: "tls", message: `does not complete the TLS handshake: ${reasons}${hint}`, cause });
  };
  const broke = (error: Error): void => {
    const rejection = handshakeRejection(error);
    // With TLS 1.3 the server's alert arrives after our part of the handshake is over.
    if (!link.isOpen || (socket.bytesRead === 0 && rejection !== CLOSED)) fail(rejection, error);
    socket.destroy();
  };
  socket.setNoDelay(true).setKeepAlive(true);
  socket.once("connect", () => socket.on("error", broke));
  // The runtime collects the issuers for `checkServerIdentity`, which needs none. On Deno a malformed one would end the
  // process, and CAs that have signed each other would be followed forever.
  const { getPeerCertificate } = socket;
  Object.assign(socket, { getPeerCertificate: () => getPeerCertificate.call(socket, false) });
  socket.once("secureConnect", async () => {
    socket.getPeerCertificate = getPeerCertificate;
    const rejection = await serverRejection(socket, name, tls);
    if (rejection === undefined) return serve(socket, link, fail);
    closeWith(socket, rejectionNote(rejection.code));
    const code = rejection.code === "WRONG_HOST" ? "ERR_TLS_CERT_ALTNAME_INVALID" : rejection.code;
    const lacksCa = tls.options.pfx !== undefined && isUnknownCa(rejection.code);
    const advice = lacksCa ? ". The CAs in pfx are not trusted: pass the servers' CA as ca" : "";
    fail({ reason: rejection.reason + advice }, Object.assign(new Error(rejection.reason), { code }));
  });
  return socket;
}

async function serverRejection(
  socket: TLSSocket,
  host: string,
  { options: { server = "verified" }, trust, anchors, revocationLists, ciphers }: ClientTls,
): Promise<Rejection | undefined> {
  if (server === "unverified") return cipherRejection(socket, ciphers);
  // A certificate that fits by Node's rules or by Apache's is accepted. They differ in when the CN counts.
  const fits = server === "anyName" || checkServerIdentity(host, socket.getPeerCertificate()) === undefined;
  const address = server === "nameOrAddress" ? socket.remoteAddress : undefined;
  const expected = fits ? undefined : { host, address };
  const verdict = await peerVerdict(socket, {
    needsCertificate: true,
    expected,
    role: "server",
    trust,
    anchors,
    revocationLists,
    ciphers,
    nowMs: wallMs(),
  });
  return "code" in verdict ? verdict : undefined;
}

function serve(
  socket: TLSSocket,
  link: SocketLink,
  fail: (rejection: Pick<Rejection, "reason">) => void,
): void {
  socket.once("data", (first: Buffer) => {
    const reason = readRejectionNote(first);
    if (reason === undefined) return;
    fail({ reason });
    socket.destroy();
  });
  readDecrypted(socket, (bytes) => link.received(bytes), RECORD_BYTES);
  link.opened();
}
