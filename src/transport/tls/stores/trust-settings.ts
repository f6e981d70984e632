import { derValues, oidOf, partsOf } from "./asn1.ts";
import { CERTIFICATE_LABEL, pemBlocks } from "./pem.ts";

/** The usages serverAuth and anyExtendedKeyUsage. */
const SERVER_USAGES = ["1.3.6.1.5.5.7.3.1", "2.5.29.37.0"];
/** The tags of the two lists of usages. */
const TRUSTED = 0x30;
const REJECTED = 0xa0;

/**
 * OpenSSL's trust settings follow the certificate in its block, and OpenSSL obeys them whatever the block's label. The
 * reader drops them, so they must not distrust the certificate.
 * @throws Error if they exclude TLS servers
 */
export function checkTrustSettings(text: string): void {
  const at = pemBlocks(text, CERTIFICATE_LABEL).findIndex((block) => !allowsServers(block));
  if (at >= 0)
    throw new Error(
      `its certificate number ${at + 1} has OpenSSL's trust settings, which exclude TLS servers. Delete it, or convert it with openssl x509 to trust it`,
    );
}

function allowsServers(block: string): boolean {
  const [, body = ""] = block.split(/-----[^-]+-----/);
  const [, settings] = derValues(Buffer.from(body, "base64"));
  return (settings === undefined ? [] : partsOf(settings)).every((list) => {
    if (list.tag !== TRUSTED && list.tag !== REJECTED) return true;
    const namesServers = partsOf(list).some((usage) => SERVER_USAGES.includes(oidOf(usage)));
    return namesServers === (list.tag === TRUSTED);
  });
}
