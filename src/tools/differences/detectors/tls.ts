import { certificateHosts, certificateMatchesHost, isAddressText } from "../../../base/certificate-hosts.ts";
import { isTooWeakToLoad } from "../../../transport/tls/certificate-strength.ts";
import { certificateNames } from "../../../transport/tls/client-certificate.ts";
import { constrainedCas, weakCertificates } from "../../doctor/config/certificate-checks.ts";
import { type Detector, detector, matching } from "../difference.ts";
import type { Setup } from "../setup.ts";

/**
 * The server does not start with such a certificate of its own, or its peers reject it. That depends on the version of
 * Node.js. The certificates of clients are not visible.
 */
export const weakCertificate: Detector = {
  id: "weak-certificate",
  find: ({ stores }) =>
    stores.flatMap((each) =>
      weakCertificates(each).map((text) => ({
        impact: !each.allowsWeakCertificates && each.chain.some(isTooWeakToLoad) ? "refused" : "breaks",
        text: `${each.name}: ${text} Issue a new certificate, or set ${each.prefix}allowWeakCertificates=true.`,
      })),
    ),
};

/** The server starts with such a CA, but rejects its peers. */
export const constrainedAuthority = detector("constrained-authority", "breaks", ({ stores }) =>
  stores.flatMap((each) =>
    constrainedCas(each).map((text) => `${each.name}: ${text} Renew the CA and its certificates.`),
  ),
);

/** Revocation checks that need the network. A list inside the trust store also counts as a list. */
export const onlineRevocation = detector("online-revocation", "refused", ({ stores }) =>
  stores.map(({ prefix, settings, hasRevocationList }) => {
    const advice = `Save the revocation list in a file, and name it in ${prefix}crl.location.`;
    if (settings.checksOcsp) return `${prefix}ocsp=true is not supported. ${advice}`;
    return settings.checksCrl && !hasRevocationList && `${prefix}crl=true has no list. ${advice}`;
  }),
);

/** A quorum certificate without names, while all members are dialed by name. */
export const addressOnlyCertificate = detector("certificate-without-name", "breaks", (setup) =>
  quorumCertificates(setup).map(
    ({ name, hosts, settings }) =>
      !settings.allowsReverseDns &&
      hosts.length > 0 &&
      hosts.every(isAddressText) &&
      !setup.memberHosts.some(isAddressText) &&
      `The certificate in ${name} has only addresses, but the server lines have names. Add the name to it, or set ssl.quorum.allowReverseDnsLookup=true.`,
  ),
);

/** A quorum certificate without addresses, while all members are dialed by address. */
export const nameOnlyCertificate = detector("certificate-without-address", "note", (setup) =>
  quorumCertificates(setup).map(
    ({ name, hosts }) =>
      !hosts.some(isAddressText) &&
      setup.memberHosts.every(isAddressText) &&
      `The names in ${name} must resolve to the address in the server's line`,
  ),
);

/** Credentials that must fit a server line. It is a note, because a name can also fit through the name service. */
export const peerIdentity = detector("peer-identity", "note", (setup) => [
  ...quorumCertificates(setup).map(
    ({ name, names }) =>
      !setup.memberHosts.some((host) => certificateMatchesHost(names, host)) &&
      `The certificate in ${name} names no host of a server line`,
  ),
  ...matching(setup, /^quorum\.auth\.kerberos\.servicePrincipal=.*_HOST/),
]);

/** This server's quorum certificate, if members verify its host. */
function quorumCertificates({ stores, memberHosts }: Setup) {
  return stores.flatMap(({ name, isForQuorum, settings, chain: [own] }) => {
    if (!isForQuorum || !settings.verifiesServerName || own === undefined || memberHosts.length === 0)
      return [];
    // Nobody dials the certificate of a separate client key store.
    if (name === settings.clientKeyStoreLocation) return [];
    const names = certificateNames(own);
    return { name, settings, names, hosts: certificateHosts(names) };
  });
}
