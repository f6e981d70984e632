import { JavaRegexError, javaRegex } from "../../base/java-regex.ts";
import { type Option, type OptionSection, type OptionSpec, passThrough } from "../option.ts";
import { choice, parsedBy } from "../text-type.ts";
import { integer } from "../value-type.ts";

/** The ZooKeeper forks that have these keys use either prefix, so both are accepted. */
const row = <T>(spec: Omit<OptionSpec<T>, "since">): Option<T> =>
  passThrough({
    ...spec,
    since: "Menagerie 0.1",
    key: `ssl.x509.${spec.key}`,
    aliases: [`ssl.${spec.key}`],
    properties: [`zookeeper.ssl.x509.${spec.key}`, `zookeeper.ssl.${spec.key}`],
  });

const JAVA_PATTERN = parsedBy("regex", javaRegex, JavaRegexError, "Write a regular expression");

/** How a client certificate is mapped to an identity of the ACL scheme x509. */
export const certificateIdentityOptions = {
  /**
   * What identifies the owner of a client certificate: its subject (`SDN`), or one of its alternative names (`SAN`).
   */
  source: row<"subject" | "alternativeName">({
    key: "clientCertIdType",
    type: choice({ sdn: "subject", san: "alternativeName" }),
    default: "subject",
    defaultText: "SDN",
  }),
  /** With `SAN`, the kind of name: 1 e-mail, 2 DNS, 4 directory, 6 URI, 7 IP address, 8 object identifier. */
  kind: row<number>({
    key: "clientCertIdSanMatchType",
    type: choice({ 1: 1, 2: 2, 4: 4, 6: 6, 7: 7, 8: 8 }),
    default: 6,
  }),
  /** With `SAN`, a pattern that selects the name. Unless exactly one name matches, the subject is used. */
  pick: row({
    key: "clientCertIdSanMatchRegex",
    type: JAVA_PATTERN,
    default: /.*/u,
    defaultText: ".*",
  }),
  /** With `SAN`, a pattern that extracts the identity from the selected name. */
  extract: row({
    key: "clientCertIdSanExtractRegex",
    type: JAVA_PATTERN,
    default: /.*/u,
    defaultText: ".*",
  }),
  /** The capture group of the extraction pattern that holds the identity; 0 is the whole match. */
  group: row({
    key: "clientCertIdSanExtractMatcherGroupIndex",
    type: integer("", { min: 0 }),
    default: 0,
  }),
} satisfies OptionSection;
