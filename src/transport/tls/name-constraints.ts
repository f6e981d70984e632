import type { X509Certificate } from "node:crypto";
import { canonicalHost } from "../../base/certificate-hosts.ts";
import { certificateFields, childrenOf } from "./certificate-fields.ts";
import { certificateNames } from "./client-certificate.ts";
import { type Asn1, present } from "./stores/asn1.ts";

type Name = Pick<Asn1, "tag" | "content">;

const DNS_NAME = 0x82;
const IP_ADDRESS = 0x87;
const DIRECTORY_NAME = 0xa4;
const PERMITTED = 0xa0;

/**
 * Whether a path keeps the name constraints of its last certificate (RFC 5280, 4.2.1.10). Like Deno, this compares host
 * names and addresses, and rejects a constrained name of any other kind.
 */
export function keepsNameConstraints(path: readonly X509Certificate[]): boolean {
  return listIn(path.at(-1)!, "2.5.29.30").every((subtrees) => {
    const bases = childrenOf(subtrees).map((subtree) => present(childrenOf(subtree)[0]));
    const names = path.slice(0, -1).flatMap((certificate, at) => namesOf(certificate, at === 0));
    return names.every((name) => {
      const relevant = bases.filter(({ tag }) => (tag & 0x1f) === (name.tag & 0x1f));
      if (relevant.length === 0) return true;
      if (name.tag !== DNS_NAME && name.tag !== IP_ADDRESS) return false;
      const isWithin = name.tag === DNS_NAME ? isInDomain : isInNetwork;
      return relevant.some((base) => isWithin(name, base)) === (subtrees.tag === PERMITTED);
    });
  });
}

/** As in OpenSSL, a common name with a dot counts as the host name of a peer that has no other. */
function namesOf(certificate: X509Certificate, isPeer: boolean): Name[] {
  const subject = { tag: DIRECTORY_NAME, content: new Uint8Array() };
  const names = [subject, ...listIn(certificate, "2.5.29.17")];
  if (!isPeer || names.some(({ tag }) => tag === DNS_NAME)) return names;
  const common = certificateNames(certificate).subject.match(/(?<=CN=)[\w*-]+\.[\w.-]+(?=$|[,+])/g) ?? [];
  return [...names, ...common.map((name) => ({ tag: DNS_NAME, content: Buffer.from(name) }))];
}

function isInDomain(name: Name, base: Name): boolean {
  const textOf = ({ content }: Name): string => canonicalHost(Buffer.from(content).toString("latin1"));
  const [host, domain] = [textOf(name), textOf(base)];
  return domain === "" || host === domain || host.endsWith(domain.startsWith(".") ? domain : `.${domain}`);
}

/** A network is an address followed by its mask. */
function isInNetwork({ content: address }: Name, { content: network }: Name): boolean {
  const mask = network.subarray(address.length);
  return (
    mask.length === address.length && address.every((byte, at) => ((byte ^ network[at]!) & mask[at]!) === 0)
  );
}

function listIn(certificate: X509Certificate, oid: string): Asn1[] {
  return certificateFields(certificate).extensions.flatMap((each) =>
    each.oid === oid ? childrenOf(each.value) : [],
  );
}
