import { nearest } from "../../base/edit-distance.ts";

/** Returns a description of the valid values if `value` is invalid, or else undefined. */
type Check = (value: string) => string | undefined;

const anything: Check = () => undefined;
const isBooleanText: Check = (value) => (/^(true|false)$/i.test(value) ? undefined : "true or false");

function integerFrom(from: number): Check {
  return (value) => {
    const number = /^(0x[0-9a-fA-F]+|\d+)$/.test(value) ? Number(value) : -1;
    return number >= from && number <= 0x7fff_ffff ? undefined : `a number, ${from} … 2147483647`;
  };
}

/** Older versions may be listed, as long as there is one that we support. */
const protocols: Check = (value) => {
  const names = value.split(",").map((name) => name.trim());
  const isKnown = names.every((name) => /^(SSLv2Hello|SSLv3|TLSv1(\.[123])?)$/.test(name));
  const isSupported = names.some((name) => name === "TLSv1.2" || name === "TLSv1.3");
  return isKnown && isSupported ? undefined : "TLSv1.2, TLSv1.3 or TLSv1.3,TLSv1.2";
};

const store = (name: string) =>
  ["location", "type", "password", "passwordPath"].map((part) => [`zookeeper.ssl.${name}.${part}`, anything]);
const all = (check: Check, ...keys: string[]) => keys.map((key) => [`zookeeper.${key}`, check]);

/** Every property of Apache's client (configuration 8), including those that have no effect here. */
const KINDS: ReadonlyMap<string, Check> = new Map([
  ["jute.maxbuffer", integerFrom(1024)],
  ["java.security.auth.login.config", anything],
  ["java.security.krb5.conf", anything],
  ["zookeeper.request.timeout", integerFrom(0)],
  ["zookeeper.ssl.enabledProtocols", protocols],
  ...store("keyStore"),
  ...store("trustStore"),
  ...store("client.keyStore"),
  ...store("server.trustStore"),
  ...all(
    isBooleanText,
    "client.secure",
    "client.certReload",
    "sasl.client",
    "fips-mode",
    "disableAutoWatchReset",
  ),
  ...all(isBooleanText, "sasl.client.canonicalize.hostname", "sasl.client.allowReverseDnsLookup"),
  ...all(
    isBooleanText,
    "ssl.hostnameVerification",
    "ssl.clientHostnameVerification",
    "ssl.allowReverseDnsLookup",
  ),
  ...all(isBooleanText, "ssl.crl", "ssl.ocsp", "shuffleDnsResponse"),
  ...all(anything, "clientCnxnSocket", "sasl.clientconfig", "sasl.client.username", "server.principal"),
  ...all(
    anything,
    "server.realm",
    "kinit",
    "kerberos.shutdownTimeoutMs",
    "hostProvider.dnsSrvRefreshIntervalSeconds",
  ),
  ...all(anything, "ssl.protocol", "ssl.ciphersuites", "ssl.clientAuth", "ssl.context.supplier.class"),
  ...all(anything, "ssl.handshakeDetectionTimeoutMillis", "ssl.sslProvider", "ssl.crl.location"),
] as [string, Check][]);

/** Describes the valid values of a property if `value` is not one of them. */
export function wantedOf(key: string, value: string): string | undefined {
  return KINDS.get(key)?.(value);
}

export function isKnownProperty(key: string): boolean {
  return KINDS.has(key);
}

/** The edit distance up to which a name counts as a typo. More would catch the properties of other programs. */
const EDITS_MAX = 2;

/** The property that `key` is a typo of: up to two letters differ, or the prefix is wrong or missing. */
export function meantProperty(key: string): string | undefined {
  const near = nearest(key, [...KINDS.keys()], EDITS_MAX);
  if (near !== undefined) return near;
  const names = [...KINDS.keys()].map(withoutOwner);
  const name = nearest(withoutOwner(key), names, EDITS_MAX);
  return name === undefined ? undefined : [...KINDS.keys()][names.indexOf(name)];
}

function withoutOwner(key: string): string {
  return key.replace(/^z[a-z]*\./i, "");
}
