/** The first four bytes of a SASL exchange between servers (quorum-protocol 1.8). */
const SASL_MAGIC = 0x5f24_3501;
/** A TLS record of type handshake, of any version. */
const TLS_HANDSHAKE = 0x1603;
/** A TLS alert, with which a port that accepts only TLS responds to a plain connection. */
const TLS_ALERT = 0x1503;

/**
 * Recognises a peer that begins with TLS or SASL on a port that does not expect it (quorum-protocol 1.7, 1.8). Such a
 * peer would wait for a reply forever. Returns a reason for closing the link that names the setting.
 *
 * @param start the first four bytes as a big-endian int
 */
export function foreignHello(start: number): string | undefined {
  if (start >>> 16 === TLS_HANDSHAKE || start >>> 16 === TLS_ALERT)
    return "it speaks TLS (sslQuorum=true there), and this server speaks plain";
  if (start === SASL_MAGIC)
    return "it authenticates by SASL (quorum.auth.learnerRequireSasl=true there), and this server does not";
  return undefined;
}
