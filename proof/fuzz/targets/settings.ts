// The text files of operators.
import { decodeText } from "../../../src/base/decode-text.ts";
import { ConfigError } from "../../../src/config/config-error.ts";
import { JaasSyntaxError, parseJaas } from "../../../src/config/jaas.ts";
import { PasswordFileError, parsePasswordFile, withPassword } from "../../../src/config/password-file.ts";
import { PropertiesSyntaxError, parseProperties } from "../../../src/config/properties.ts";
import { resolveConfig } from "../../../src/config/resolve-config.ts";
import { allOptions } from "../../../src/config/schema.ts";
import { parseJvmFlags, readSettings } from "../../../src/config/settings.ts";
import { joinRecords, splitRecords, type Target, texts } from "../target.ts";
import { MEMBERSHIP } from "./recorded.ts";

const BASE = "dataDir=/data\ninitLimit=5\nsyncLimit=2\n";
const JAAS = `/* users */ Server { org.apache.zookeeper.server.auth.DigestLoginModule required
  user_bob="p\\"w" user_al=x; }; // peers
QuorumLearner { com.sun.security.auth.module.Krb5LoginModule optional useKeyTab=true keyTab="/k" principal="zk/_HOST@R"; };`;

const inEncodings = (text: string): Buffer[] => [
  ...texts(text, `\ufeff${text}`),
  Buffer.from(`\ufeff${text}`, "utf16le"),
];

/** A whole configuration. The records are zoo.cfg, myid, and whichever other file zoo.cfg names. */
export function zooCfg(): Target {
  const lines = allOptions().map(({ key, default: value }) =>
    ["number", "boolean", "string"].includes(typeof value) ? `${key}=${value}` : `${key}=1`,
  );
  const groups = lines.flatMap((_, at) => (at % 6 === 0 ? [BASE + lines.slice(at, at + 6).join("\n")] : []));
  return {
    seeds: [
      joinRecords(
        texts(`${BASE}dynamicConfigFile=/zoo.cfg.dynamic.1`, "1", MEMBERSHIP.replace(/version.*/, "")),
      ),
      joinRecords(texts(`${BASE}clientPort=2181\njava.security.auth.login.config=/jaas`, "1", JAAS)),
      ...texts(...groups),
    ],
    refusals: [ConfigError],
    read(input) {
      const [file, myid, other] = splitRecords(input);
      const readFile = (path: string) => (path.endsWith("myid") ? myid : other);
      resolveConfig({
        configFile: "/zoo.cfg",
        settings: readSettings("/zoo.cfg", file!),
        flags: parseJvmFlags([]),
        readFile,
      });
    },
  };
}

/** The encodings and the syntax of zoo.cfg. */
export function properties(): Target {
  return {
    seeds: inEncodings("# note\r\na=1\nb : C:\\data\\\n  \\u00e9\\t\n! c\nd e"),
    refusals: [PropertiesSyntaxError],
    read: (input) => parseProperties(decodeText(input)),
  };
}

/** A JAAS file. */
export function jaas(): Target {
  return {
    seeds: inEncodings(JAAS),
    refusals: [JaasSyntaxError],
    read: (input) => parseJaas(decodeText(input)),
  };
}

/** The file of `menagerie passwd`. */
export function passwordFile(): Target {
  return {
    seeds: inEncodings(
      withPassword("# users\n", { user: "bob", realm: "zk-sasl-md5", secret: "ab".repeat(16) }),
    ),
    refusals: [PasswordFileError],
    read: parsePasswordFile,
  };
}
