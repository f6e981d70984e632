// The text files that operators write.

import { ImportError, parseExport } from "../../../src/actions/export/export-format.ts";
import { aclFromEntries, dataOf } from "../../../src/actions/znode-values.ts";
import { decodeText } from "../../../src/base/decode-text.ts";
import { ConfigError, FileSyntaxError } from "../../../src/config/config-error.ts";
import { parseJaas } from "../../../src/config/jaas.ts";
import { defaultRealmIn } from "../../../src/config/kerberos-realm.ts";
import { parsePasswordFile, withPassword } from "../../../src/config/password-file.ts";
import { parseProperties } from "../../../src/config/properties.ts";
import { resolveConfig } from "../../../src/config/resolve/resolve-config.ts";
import { allOptions } from "../../../src/config/schema.ts";
import { parseJvmFlags, readSettings } from "../../../src/config/settings.ts";
import { isAccepted, joinRecords, splitRecords, type Target, texts } from "../target.ts";
import { MEMBERSHIP } from "./recorded.ts";

const BASE = "dataDir=/data\ninitLimit=5\nsyncLimit=2\n";
const JAAS = `/* users */ Server { org.apache.zookeeper.server.auth.DigestLoginModule required
  user_bob="p\\"w" user_al=x; }; // peers
QuorumLearner { com.sun.security.auth.module.Krb5LoginModule optional useKeyTab=true keyTab="/k" principal="zk/_HOST@R"; };`;
const PASSWORDS = String(
  withPassword(Buffer.from("# users\n"), {
    user: "bob",
    realm: "zk-sasl-md5",
    secret: "ab".repeat(16),
  }),
);

const inEncodings = (text: string): Buffer[] => texts(text, `\ufeff${text}`);

/** Valid values for the options that accept neither the text of their default nor 1. */
const VALUES: Readonly<Record<string, string>> = {
  secureClientPort: "2281\nssl.keyStore.location=/key.pem",
  secureClientPortAddress: "::1\nsecureClientPort=2281\nssl.keyStore.location=/key.pem",
  preAllocSize: "64",
  "snapshot.compression.method": "gz",
  "history.keep": "30d,10GiB",
  "ssl.keyStore.type": "pem",
  "ssl.trustStore.type": "jks",
  "ssl.quorum.keyStore.type": "pkcs12",
  "ssl.quorum.trustStore.type": "pem",
  "ssl.x509.clientCertIdType": "sdn",
  "admin.memberUrls": "1=http://zk1:8081,2=https://[::1]:8082/x",
  "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
  "log.threshold": "info",
  "console.threshold": "warn",
};

function readConfig(input: Buffer): void {
  const [file, myid, other] = splitRecords(input);
  const readFile = (path: string) => (path.endsWith("myid") ? myid : other);
  const settings = readSettings("/zoo.cfg", file!);
  resolveConfig({ configFile: "/zoo.cfg", settings, flags: parseJvmFlags([]), readFile });
}

/** A valid file with these lines. An invalid line would hide the others, so it becomes a comment. */
function validFileOf(lines: readonly string[]): string {
  const isValid = (text: string): boolean => isAccepted(() => readConfig(Buffer.from(text)));
  const whole = BASE + lines.join("\n");
  if (isValid(whole)) return whole;
  return lines.reduce((text, line) => `${text}${isValid(text + line) ? "" : "#"}${line}\n`, BASE);
}

/** A whole configuration. The records are zoo.cfg, myid, and whichever other file zoo.cfg names. */
export function zooCfg(): Target {
  const lines = allOptions().map(({ key, default: value }) => {
    const isPlain = ["number", "boolean", "string"].includes(typeof value);
    return `${key}=${VALUES[key] ?? (isPlain ? value : 1)}`;
  });
  const groups = lines.flatMap((_, at) => (at % 6 === 0 ? [validFileOf(lines.slice(at, at + 6))] : []));
  return {
    seeds: [
      joinRecords(
        texts(`${BASE}dynamicConfigFile=/zoo.cfg.dynamic.1`, "1", MEMBERSHIP.replace(/version.*/, "")),
      ),
      joinRecords(texts(`${BASE}clientPort=2181\njava.security.auth.login.config=/jaas`, "1", JAAS)),
      joinRecords(texts(`${BASE}sasl.passwordFile=/users`, "1", PASSWORDS)),
      ...texts(...groups),
    ],
    rejections: [ConfigError],
    read: readConfig,
  };
}

/** The encodings and the syntax of zoo.cfg. */
export function properties(): Target {
  return {
    seeds: inEncodings("# note\r\na=1\nb : C:\\data\\\n  \\u00e9\\t\n! c\nd e"),
    rejections: [FileSyntaxError],
    read: (input) => parseProperties(decodeText(input)),
  };
}

/** A JAAS file. */
export function jaas(): Target {
  return {
    seeds: inEncodings(JAAS),
    rejections: [FileSyntaxError],
    read: (input) => parseJaas(decodeText(input)),
  };
}

/** The file of `menagerie passwd`. */
export function passwordFile(): Target {
  return {
    seeds: inEncodings(PASSWORDS),
    rejections: [FileSyntaxError],
    read: parsePasswordFile,
  };
}

/** A krb5.conf. The second record is the file that it includes. */
export function krb5Conf(): Target {
  return {
    seeds: [joinRecords(texts("include /other\n", '[libdefaults]\n  default_realm = "R"\ninclude /other\n'))],
    read(input) {
      const [main, other] = splitRecords(input);
      return defaultRealmIn(["/krb5.conf"], (path) => (path === "/krb5.conf" ? main : other));
    },
  };
}

/** A file for the shell's `import`. */
export function znodeExports(): Target {
  const znodes = [
    { path: "", data: null, acl: ["world:anyone:cdrwa", "digest:bob:x=:r"] },
    { path: "/a", dataBase64: "AP8=" },
    { path: "/a/b", data: "text" },
  ];
  return {
    seeds: texts(JSON.stringify({ format: "menagerie-znodes/1", root: "/r", znodes }, null, 1)),
    rejections: [ImportError],
    read: (input) =>
      parseExport(decodeText(input), "file").znodes.map((znode) => [
        aclFromEntries(znode.acl ?? []),
        dataOf(znode),
      ]),
  };
}
